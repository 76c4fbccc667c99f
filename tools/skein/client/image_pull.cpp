#include "tools/skein/client/image_pull.h"

#include <fmt/format.h>

#include <ostream>

#include "events/base/text_encoding.h"
#include "tools/skein/flags/credentials.h"

namespace skein::cli {

std::pair<std::string, std::string> split_tag(const std::string& name) {
  const auto colon = name.rfind(':');
  if (colon == std::string::npos || name.find('/', colon) != std::string::npos) return {name, "<none>"};
  return {name.substr(0, colon), name.substr(colon + 1)};
}

int follow_images(Session& session, const EngineClient::Call& call, Output* steps) {
  int code = kDone;
  std::string shown;  // the last step, so that a bar's thousand states are one line
  const auto done = session.engine().lines(call, [&](const Json& line) {
    if (line.contains("error")) {
      code = session.complain(line["error"].get<std::string>());
      return true;
    }
    const std::string id = line.value("id", std::string{});
    std::string text =
        line.contains("stream") ? line["stream"].get<std::string>() : line.value("status", std::string{});
    while (text.ends_with('\n')) text.pop_back();
    if (!id.empty()) text = id + ": " + text;
    if (steps != nullptr && !text.empty() && text != shown) *steps << text << std::endl;
    shown = text;
    return true;
  });
  return done ? code : session.fail(done.refusal());
}

int pull_image(Session& session, const std::string& typed, const std::string& platform, Output* steps) {
  auto [name, tag] = split_tag(typed);
  const bool pinned = typed.find('@') != std::string::npos;
  if (pinned) name = typed, tag.clear();
  if (!pinned && tag == "<none>") {
    tag = "latest";
    if (steps != nullptr) *steps << "Using default tag: latest\n";
  }
  return follow_images(session,
                       {.method = "POST",
                        .path = fmt::format("/images/create?fromImage={}&tag={}&platform={}", percent_encode(name),
                                            percent_encode(tag), percent_encode(platform)),
                        .registry_auth = registry_auth_for(session.console, name)},
                       steps);
}

}  // namespace skein::cli
