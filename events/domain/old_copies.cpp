#include "events/domain/old_copies.h"

namespace skein::old_copies {

// A name that was taken gets a number: NAME.moved-away-2.
std::optional<Origin> origin_of(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  std::string_view kind = name.substr(dot + 1);
  if (const std::size_t dash = kind.find_last_not_of("0123456789"); dash < kind.size() - 1 && kind[dash] == '-')
    kind = kind.substr(0, dash);
  const bool was_copied = kind == "moved-away" || kind == "before-skein";
  if (!was_copied && kind != "before-move" && kind != "before-restore") return std::nullopt;
  return Origin{std::string{name.substr(0, dot)}, was_copied};
}

}  // namespace skein::old_copies
