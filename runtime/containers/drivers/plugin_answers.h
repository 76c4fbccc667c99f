// Reads the answers of a volume plugin. Names of members may be in any case, as in Go's decoder. Pure; any thread.
//
// Errors: fault: the plugin reports an error; the text is the plugin's, cut to 1,000 bytes, with the values of the
// volume's options replaced by "***". outcome_unknown: the answer is not what the protocol prescribes.
#pragma once
#include <cstddef>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "runtime/containers/drivers/volume_driver.h"

namespace skein {

inline constexpr std::size_t kDriverVolumeNameMax = 255;  // bytes

// Plugins choose their own rules for names, and some use "server/share". This refuses only what cannot be shown.
bool is_driver_volume_name(const std::string& name);

// `is_ok`: the HTTP status was 200. Returns an object.
Result<nlohmann::json> read_plugin_answer(std::string_view body, bool is_ok,
                                          const std::map<std::string, std::string>& options);

// These take the result of read_plugin_answer().
bool has_global_scope(const nlohmann::json& capabilities);
Result<Volume> with_plugin_details(Volume volume, const nlohmann::json& answer);  // of Get; not_found: it has none
Result<std::vector<Volume>> listed_by_plugin(const nlohmann::json& answer);       // without names that are refused

}  // namespace skein
