// A message in the format of its receiver. Pure. Names and errors stay text in each: they are escaped or encoded.
//
// Sources: Slack's incoming webhooks, PagerDuty's Events API v2, ntfy's publishing, Alertmanager's API v2, RFC 5322.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/alarm_port.h"
#include "runtime/alarms/alarm_address.h"

namespace skein::alarms {

struct Post {
  std::vector<std::string> headers;  // whole lines
  std::string body;
};
// REQUIRES that it has news, and is not for mail.
Post post_of(const AlarmMessage& message, const Address& address);
// REQUIRES that it has news.
std::string mail_of(const AlarmMessage& message, const Address& address);

}  // namespace skein::alarms
