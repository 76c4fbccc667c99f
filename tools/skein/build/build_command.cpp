#include "tools/skein/build/build_command.h"

#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "events/base/files.h"
#include "events/base/text_file.h"
#include "runtime/build/run_mount.h"
#include "tools/skein/build/build_client.h"
#include "tools/skein/flags/environment.h"

namespace skein::cli {
namespace {

struct BuildFlags {
  BuildOrder order;
  std::vector<std::string> arguments, labels, secrets;
  std::string id_file;
};

// "id=ID,src=FILE" or "id=ID,env=NAME". With the id alone, it is the variable of that name, or else the file.
Result<void> add_build_secret(const std::string& typed, const Environment& environment, BuildOrder& into) {
  const auto fields = build::mount_fields(typed);
  if (!fields) return invalid("invalid --secret: use id=ID,src=FILE or id=ID,env=NAME");
  std::map<std::string, std::string> given;
  for (const auto& [key, value] : *fields) {
    if (key != "id" && key != "source" && key != "env" && (key != "type" || (value != "file" && value != "env")))
      return invalid("invalid --secret: unexpected key or type in '" + key + "'");
    given[key] = value;
  }
  const std::string &id = given["id"], &source = given["source"], &variable = given["env"], &type = given["type"];
  if (id.empty()) return invalid("invalid --secret: the id is missing");
  const std::string& name = !variable.empty() ? variable : !source.empty() ? source : id;
  if (type == "env" || !variable.empty() || (type.empty() && source.empty() && environment(id))) {
    const auto value = environment(name);
    if (!value) return invalid("secret " + id + ": the variable " + name + " is not set");
    into.secrets[id] = *value;
    return {};
  }
  auto bytes = read_bytes(name);
  if (!bytes) return invalid("secret " + id + ": " + bytes.refusal().text);
  into.secrets[id] = *std::move(bytes);
  return {};
}

int build_image(Session& session, BuildFlags flags) {
  BuildOrder& order = flags.order;
  if (order.context == "-")
    return session.misuse("a context from standard input is not supported: use Docker's client");
  const Environment environment = environment_of(session.console);
  for (const std::string& typed : flags.arguments) {
    const std::size_t equals = typed.find('=');
    const auto value = equals == std::string::npos ? environment(typed) : typed.substr(equals + 1);
    if (value) order.arguments[typed.substr(0, equals)] = *value;
  }
  for (const std::string& typed : flags.labels) {
    const std::size_t equals = typed.find('=');
    order.labels[typed.substr(0, equals)] = equals == std::string::npos ? "" : typed.substr(equals + 1);
  }
  for (std::string& host : order.hosts)
    if (const std::size_t equals = host.find('='); equals != std::string::npos) host[equals] = ':';
  for (const std::string& typed : flags.secrets)
    if (auto added = add_build_secret(typed, environment, order); !added) return session.complain(added.refusal().text);
  const auto image = send_build(session, order);
  if (!image)
    return image.refusal().code == Errc::invalid ? session.complain(Printable::lines(image.refusal().text))
                                                 : session.fail(image.refusal());
  if (order.quiet) session.console.out << *image << '\n';
  const auto written = flags.id_file.empty() ? Result<void>{} : replace_file(flags.id_file, *image, Flush::none);
  return written ? kDone : session.complain(written.refusal().text);
}

}  // namespace

void add_build_command(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("build", "Build an image from a Dockerfile");
  const auto flags = std::make_shared<BuildFlags>();
  BuildOrder& order = flags->order;
  const auto add_many = [command](const char* name, std::vector<std::string>& into, const char* help) {
    command->add_option(name, into, help)->allow_extra_args(false);
  };
  add_many("-t,--tag", order.tags, "Name and optionally a tag in the \"name:tag\" format");
  command->add_option("-f,--file", order.dockerfile, "Name of the Dockerfile (default: PATH/Dockerfile), or \"-\"");
  add_many("--build-arg", flags->arguments, "Set build-time variables");
  add_many("--secret", flags->secrets, "Secret for RUN --mount=type=secret: id=ID,src=FILE or id=ID,env=NAME");
  add_many("--label", flags->labels, "Set metadata for an image");
  command->add_option("--target", order.target, "Set the target build stage to build");
  command->add_option("--platform", order.platform, "Set the platform of the image");
  command->add_option("--network", order.network, "Set the networking mode for the RUN instructions during build");
  add_many("--add-host", order.hosts, "Add a custom host-to-IP mapping (host:ip)");
  add_many("--cache-from", order.cache_from, "Images to consider as cache sources");
  command->add_flag("--no-cache", order.no_cache, "Do not use cache when building the image");
  command->add_flag("--pull", order.pull, "Always attempt to pull a newer version of the image");
  command->add_flag("-q,--quiet", order.quiet, "Suppress the build output and print image ID on success");
  command->add_option("--progress")->description("Accepted for scripts: the output is always plain");
  command->add_flag("--load")->description("Accepted for scripts: the image is always stored on the node");
  command->add_flag("--rm,--force-rm")->description("Accepted for scripts: a build leaves no containers");
  command->add_option("--iidfile", flags->id_file, "Write the image ID to the file");
  command->add_option("path", order.context, "A folder, or the URL of a Git repository, an archive or a Dockerfile")
      ->required();
  command->callback([=, &session] { session.action = [=, &session] { return build_image(session, *flags); }; });
}

}  // namespace skein::cli
