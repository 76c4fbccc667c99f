#include "runtime/node/operations.h"

#include <array>
#include <set>
#include <utility>

#include "runtime/access/used_objects.h"
#include "runtime/api/control_operations.h"
#include "runtime/api/engine_api.h"
#include "runtime/api/json/json_out.h"
#include "runtime/console/local_console.h"
#include "runtime/control/control_tunnel.h"
#include "runtime/event_stream/stream_api.h"
#include "runtime/node/metrics.h"

namespace skein {
namespace {

using ListenedOperation = std::pair<const char*, Operation>;

std::vector<ListenedOperation> all_operations() {
  std::vector<ListenedOperation> all;
  const auto add = [&all](const char* listener, const auto& operations) {
    for (const Operation& operation : operations) all.emplace_back(listener, operation);
  };
  add("api", EngineApi::operations());
  add("api", StreamApi::operations());
  add("api", LocalConsole::kOperations);
  add("api", std::array{ControlTunnel::kOperation});
  add("control", control_operations());
  add("console", Console::operations());
  add("metrics", std::array{kMetricsOperation});
  return all;
}

}  // namespace

std::vector<std::string_view> rule_words() {
  std::set<std::string_view> words{kUseWords.begin(), kUseWords.end()};
  for (const auto& [listener, operation] : all_operations())
    if (has_rules(operation.effect)) words.insert(operation.action);
  return {words.begin(), words.end()};
}

std::string operations_text() {
  constexpr std::array kEffects{"quiet", "read", "disclose", "step", "command", "act", "refused"};
  constexpr std::array kSubjects{"none", "name", "container", "exec", "image", "volume", "network", "service", "task"};
  constexpr std::array kBodies{"none", "json", "archive"};
  std::string text;
  for (const auto& [listener, operation] : all_operations())
    text += dump(Json{{"listener", listener},
                      {"method", operation.method},
                      {"path", operation.path},
                      {"action", operation.action},
                      {"effect", kEffects.at(static_cast<std::size_t>(operation.effect))},
                      {"subject", kSubjects.at(static_cast<std::size_t>(operation.subject.kind))},
                      {"auditors", operation.readers == Readers::auditors},
                      {"body", kBodies.at(static_cast<std::size_t>(operation.body))}}) +
            "\n";
  return text;
}

}  // namespace skein
