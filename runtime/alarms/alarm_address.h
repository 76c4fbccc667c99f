// The address of a receiver, as its secret has it (docs/user/alarms.md). Pure. No error quotes it.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/proto/alarms.pb.h"

namespace skein::alarms {

struct Address {
  std::string url;
  std::string routing_key = {};  // PagerDuty
  std::string from = {};         // mail
  std::vector<std::string> to = {};
  bool has_login = false;
};

// Refused (invalid), with the form that the type needs.
Result<Address> parse_address(AlarmReceiver::Type type, std::string_view text);

}  // namespace skein::alarms
