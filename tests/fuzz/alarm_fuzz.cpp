// Addresses of the receivers of alarms.
#include <string>

#include "events/base/check.h"
#include "runtime/alarms/alarm_address.h"
#include "tests/fuzz/fuzz.h"

SKEIN_FUZZ(alarm_address, "https://a.example/T0/B0/x", "smtp://u:p%40@a.example:587?from=a@b.c&to=d@e.f,g@h.i",
           "0123456789abcdef0123456789abcdef https://a.example/v2/enqueue") {
  for (int type = 0; type <= skein::AlarmReceiver::Type_MAX; ++type) {
    const auto address = skein::alarms::parse_address(static_cast<skein::AlarmReceiver::Type>(type), input);
    if (!address) continue;
    std::string all = address->url + address->from + address->routing_key;
    for (const std::string& to : address->to) all += to;
    CHECK(all.find_first_of("\r\n") == std::string::npos, "it goes into headers and commands");
  }
}
