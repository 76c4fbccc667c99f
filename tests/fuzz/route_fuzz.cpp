// Labels of routes and passwords: whatever is accepted adds no section, comment or variable to HAProxy's files.
#include <algorithm>
#include <sstream>
#include <string>
#include <tuple>

#include "actors/plan/route/route_files.h"
#include "events/base/check.h"
#include "events/domain/spec/route_labels.h"
#include "runtime/entry/backend_rules.h"
#include "runtime/entry/haproxy_answers.h"
#include "runtime/entry/request_line.h"
#include "runtime/entry/route_options.h"
#include "tests/fuzz/fuzz.h"

namespace {

// Rules may quote, but a value must not.
void check_route_text(const std::string& value) { CHECK(value.find_first_of(" \t\r\n\"'#\\{}%,;", 0) == value.npos); }

}  // namespace

SKEIN_FUZZ(
    route_labels, "host=a.test,*.b.test|port=80|path=/api,/v1.0|strip-path=true|sticky=id|allow=10.0.0.0/8,::1",
    "x.host=a.test|x.port=1|x.timeout=5s|x.https=off|x.passwords=users|x.maintenance=true|x.log=query,User-Agent",
    "host=a_b.test|redirect=http://c.test:81/D|rate-limit=5/1m|request-header.X-A=$b \"c\"|response-header.Server=") {
  skein::ServiceSpec spec;
  std::istringstream labels{std::string{input}};
  for (std::string key, value; std::getline(labels, key, '=') && std::getline(labels, value, '|');) {
    spec.add_labels()->set_key("skein.http." + key);
    spec.mutable_labels()->rbegin()->set_value(value);
  }
  for (const skein::RouteSpec& route : skein::route::routes_of(spec)) {
    for (const auto* list : {&route.hosts(), &route.paths(), &route.allowed(), &route.logged()})
      std::ranges::for_each(*list, check_route_text);
    check_route_text(route.name() + route.sticky_cookie() + route.redirect());
    const std::string rules = skein::entry::header_rules(route);
    CHECK(std::ranges::count(rules, '\n') == route.request_headers_size() + route.response_headers_size());
    CHECK(rules.find_first_of("\"'#$\\") == rules.npos);
    skein::EntryRoute entry;
    *entry.mutable_spec() = route;
    for (const auto& [key, value] : skein::entry::map_entries("b1", entry)) {
      check_route_text(key + value);
      const auto colons = std::ranges::count(value, ':');
      CHECK(value.ends_with(":+") ? colons == 9 : colons <= 2);
    }
  }
}

SKEIN_FUZZ(route_users, "# staff\r\nann:$6$rounds=5000$salt$hash./\nbob@x:$1$a$b\n") {
  if (const auto users = skein::plan::parse_route_users(input))
    for (const skein::RouteUser& user : *users) check_route_text(user.name() + user.hash());
}

SKEIN_FUZZ(haproxy_answers, "1 master 2 [failed: 0]\n# workers\n5 worker 0 1s\n# old workers\n4 worker 1 9s\n",
           "# pxname,svname,scur,hrsp_2xx,hrsp_5xx,\nb1,t_80,1,5,2,\n") {
  std::ignore = skein::entry::parse_workers(input);
  std::ignore = skein::entry::parse_servers(input);
}

SKEIN_FUZZ(request_lines,
           "1799540000000\t200\t7\t2\t99\tSH\t::1\tGET\tweb.\tt1_80\thttp\t/a#20b\ta.test\tquery:YT0x,referer:eA==,",
           "1799540000000\tlost\t12") {
  std::ignore = skein::entry::parse_gap_line(input);
  std::ignore = skein::entry::parse_dropped_lines(input);
  const auto line = skein::entry::parse_request_line(input);
  if (!line) return;
  const skein::LoggedRequest request = skein::entry::logged_request(*line);
  std::string texts = request.client() + request.method() + request.scheme() + request.host() + request.path() +
                      request.query() + request.service_id() + request.task_id();
  for (const std::string& header : request.headers()) texts += header;
  CHECK(std::ranges::all_of(texts, [](char c) { return c >= ' ' && c <= '~'; }));
  skein::RequestSearch search;
  search.mutable_filter()->set_host("*.test");
  search.mutable_filter()->set_path("/a%20");
  search.mutable_filter()->set_client("::/0");
  std::ignore = skein::entry::RequestMatcher{search}.matches(*line);
}
