// The reports of `skein rehearse --fail`, for people and as JSON. Pure.
#pragma once
#include <vector>

#include "actors/rehearsal/outage.h"
#include "events/views/view.h"
#include "runtime/api/json/json_out.h"
#include "tools/skein/format/printable.h"

namespace skein::cli {

// Those that leave something down come first; then by the worst finding, and by host name.
void sort_worst_first(std::vector<outage::Report>& reports);

Printable failures_text(const View& view, const std::vector<outage::Report>& reports);
Json failures_json(const View& view, const std::vector<outage::Report>& reports);

}  // namespace skein::cli
