#include "runtime/http/message.h"

#include <poll.h>

#include <strings.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "runtime/http/status.h"

namespace skein {

bool LessNoCase::operator()(std::string_view a, std::string_view b) const {
  const int order = strncasecmp(a.data(), b.data(), std::min(a.size(), b.size()));
  return order != 0 ? order < 0 : a.size() < b.size();
}

std::string Request::header(std::string_view name) const {
  const auto it = headers.find(name);
  return it == headers.end() ? std::string{} : it->second;
}

const std::string& Request::capture(const std::string& name) const {
  const auto it = captured.find(name);
  CHECK(it != captured.end(), "the handler's pattern has no capture with this name");
  return it->second;
}

std::string Request::via() const {
  const std::string agent = header("User-Agent");
  return agent.substr(0, agent.find(' '));
}

Result<std::string> Request::whole_body(std::size_t size_max) const {
  std::string all;
  std::array<char, 16384> piece;
  while (body) {
    auto count = body->read(piece.data(), piece.size());
    if (!count) return count.refusal();
    if (*count == 0) break;
    if (all.size() + *count > size_max)
      return Refusal{Errc::invalid, "request body too large: the limit is " + std::to_string(size_max) + " bytes"};
    all.append(piece.data(), *count);
  }
  return all;
}

Response plain_response(int status, std::string body, std::string content_type) {
  Response response;
  response.status = status;
  response.body = std::move(body);
  response.content_type = std::move(content_type);
  return response;
}

Response error_response(int status, std::string_view text) {
  const nlohmann::json message{{"message", text}};
  return plain_response(status, message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

Response error_response(const Refusal& refusal) {
  Response response = error_response(http_status(refusal.code), refusal.text);
  if (refusal.detail != Detail::none)
    response.headers.emplace_back("Skein-Detail", std::to_string(static_cast<int>(refusal.detail)));
  return response;
}

void OutStream::wait(int fd, std::chrono::milliseconds at_most) {
  constexpr std::chrono::milliseconds kWaitMax{250};
  pollfd entry{fd, POLLIN, 0};
  if (!gone())
    ::poll(&entry, 1, static_cast<int>((at_most.count() < 0 ? kWaitMax : std::min(at_most, kWaitMax)).count()));
}

std::string Request::cookie(const std::string& name) const {
  const std::string all = "; " + header("Cookie") + ";";
  const std::string before = "; " + name + "=";
  const std::size_t at = all.find(before);
  if (at == std::string::npos) return {};
  const std::size_t value = at + before.size();
  return all.substr(value, all.find(';', value) - value);
}

}  // namespace skein
