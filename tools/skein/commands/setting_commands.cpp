// setting: ls, set. The settings of the cluster (events/domain/settings.h).
#include <CLI/CLI.hpp>
#include <memory>
#include <ostream>

#include "events/domain/settings.h"
#include "tools/skein/commands/cluster_state.h"

namespace skein::cli {
namespace {

int list_settings(Session& session, const ReadFlags& flags) {
  return list_of_cluster(session, flags, [](const Cluster& cluster) {
    Listing out{{{"NAME", "Name"}, {"VALUE", "Value"}, {"WHEN ON", "Effect"}}};
    for (const settings::Setting& setting : settings::all())
      out.add({std::string{setting.name}, std::string{settings::value_of(cluster.spec(), setting.name)},
               std::string{setting.effect}});
    return out;
  });
}

int change_setting(Session& session, std::string name, std::string value) {
  if (const auto equals = name.find('='); equals != std::string::npos && value.empty()) {
    value = name.substr(equals + 1);
    name.resize(equals);
  }
  Command command;
  command.mutable_change_setting()->set_name(name);
  command.mutable_change_setting()->set_value(value);
  if (const auto done = session.client->submit(std::move(command)); !done) return session.fail(done.refusal());
  session.console.out << name << ' ' << value << '\n';
  return kDone;
}

}  // namespace

void add_setting_commands(CLI::App& app, Session& session) {
  CLI::App* setting = app.add_subcommand("setting", "Manage settings of the cluster")->require_subcommand(1);
  add_list_of_cluster(*setting->add_subcommand("ls", "List settings"), session, list_settings);
  CLI::App* set = setting->add_subcommand("set", "Change a setting");
  const auto words = std::make_shared<std::pair<std::string, std::string>>();
  set->add_option("name", words->first)->required();
  set->add_option("value", words->second, "off, or on, a time, a size or a folder");
  set->callback([=, &session] {
    session.action = [=, &session] { return change_setting(session, words->first, words->second); };
  });
}

}  // namespace skein::cli
