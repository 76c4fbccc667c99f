#include "tools/skein/machine/driver_flag.h"

#include "tools/skein/format/text_format.h"

namespace skein::cli {

std::string DriverOptions::text(const std::string& name) const {
  const std::vector<std::string>& values = list(name);
  return values.empty() ? std::string{} : values.back();
}

std::int64_t DriverOptions::number(const std::string& name) const {
  const auto value = parse_natural(text(name));
  CHECK(value, "a flag of this kind has a number");
  return static_cast<std::int64_t>(*value);
}

bool DriverOptions::boolean(const std::string& name) const {
  const auto value = parse_bool(text(name));
  CHECK(value, "a flag of this kind is true or false");
  return *value;
}

const std::vector<std::string>& DriverOptions::list(const std::string& name) const {
  const auto found = values_.find(name);
  CHECK(found != values_.end(), "the driver has such a flag");
  return found->second;
}

}  // namespace skein::cli
