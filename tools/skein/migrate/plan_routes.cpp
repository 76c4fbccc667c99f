// Plans routes in place of Traefik: changes the steps of services, and adds those of secrets with passwords.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "tools/skein/format/json_part.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/migrate/plan_parts.h"
#include "tools/skein/migrate/traefik_routes.h"

namespace skein::cli {
namespace {

using State = MigrationStep::State;

std::set<std::string> spec_names(const std::vector<Json>& objects) {
  std::set<std::string> names;
  for (const Json& each : objects) names.insert(text_part(part(each, "Spec"), "Name"));
  return names;
}

void give_routes(const ConvertedRoutes& routes, MigrationStep& step) {
  if (!routes.faults.empty()) {
    step.state = State::impossible;
    step.note =
        fmt::format("{}. To take it over without routes: --keep-traefik {}", fmt::join(routes.faults, "; "), step.name);
    return;
  }
  Json labels = Json::object();
  for (const auto& [key, value] : part(step.body, "Labels").items())
    if (!lower(key).starts_with("traefik.")) labels[key] = value;
  std::vector<std::string> written;
  for (const auto& [key, value] : routes.labels) {
    labels[key] = value;
    written.push_back(key + "=" + value);
  }
  step.body["Labels"] = std::move(labels);
  step.note += step.note.empty() ? "" : "; ";
  step.note += written.empty() ? "gets no route: its routers only redirect"
                               : fmt::format("in place of Traefik's labels: {}", fmt::join(written, " "));
  for (const std::string& note : routes.notes) step.note += "; " + note;
}

}  // namespace

void plan_routes(const BothEngines& engines, const MigrationChoice& choice, MigrationSteps& into) {
  const std::set<std::string> here = spec_names(engines.to.secrets);
  std::set<std::string> known = choice.given_secrets;
  known.insert(here.begin(), here.end());
  const auto converted =
      convert_traefik_labels(engines.from.services, choice.traefik_entries, choice.traefik_files, known);
  if (converted.empty()) return;
  std::set<std::string> proxies;
  for (const Json& service : engines.from.services)
    if (is_traefik(service)) proxies.insert(text_part(part(service, "Spec"), "Name"));
  const std::set<std::string> old_secrets = spec_names(engines.from.secrets);
  std::map<std::string, std::string> passwords;
  for (MigrationStep& step : into) {
    if (step.kind != ObjectKind::service || step.state != State::wanted) continue;
    if (proxies.contains(step.name)) {
      step.state = State::left_out;
      step.note = "Skein's routes replace it, except for routers of files and containers; or use --keep-traefik";
    }
    const auto routes = converted.find(step.name);
    if (routes == converted.end()) continue;
    ConvertedRoutes own = routes->second;
    for (const auto& [secret, lines] : own.passwords) {
      if (old_secrets.contains(secret)) own.faults.insert("its passwords need the name of the secret " + secret);
      step.needs.push_back({ObjectKind::secret, secret});
    }
    if (own.faults.empty()) passwords.insert(own.passwords.begin(), own.passwords.end());
    give_routes(own, step);
  }
  for (const auto& [name, lines] : passwords)
    into.push_back({.kind = ObjectKind::secret,
                    .name = name,
                    .state = here.contains(name) ? State::there : State::wanted,
                    .body = Json{{"Name", name}},
                    .content = lines,
                    .of_cluster = true});
}

}  // namespace skein::cli
