// image and its short forms: images, build, pull, load, import, tag, rmi, history.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <fstream>
#include <istream>
#include <memory>
#include <ostream>

#include "events/base/text_encoding.h"
#include "tools/skein/build/build_command.h"
#include "tools/skein/client/image_pull.h"
#include "tools/skein/commands/prune_command.h"
#include "tools/skein/commands/tag_commands.h"
#include "tools/skein/flags/credentials.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/format/filters_json.h"
#include "tools/skein/format/inspect.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

std::string without_algorithm(const std::string& id) { return id.substr(id.find(':') + 1); }

struct ListFlags {
  ReadFlags read;
  std::string reference;
  bool all = false, digests = false;
};

void add_rows(Listing& out, const Json& image, const ListFlags& flags, WallTime now) {
  const std::string id = without_algorithm(image.value("Id", std::string{}));
  const std::int64_t created = image.value("Created", std::int64_t{0}) * 1'000'000'000;
  Json tags = image.value("RepoTags", Json::array());
  if (!tags.is_array() || tags.empty()) tags = Json::array({"<none>:<none>"});
  const Json digests = image.value("RepoDigests", Json::array());
  for (const Json& each : tags) {
    const auto [repository, tag] = split_tag(each.get<std::string>());
    std::string digest = "<none>";
    for (const Json& known : digests)
      if (known.get<std::string>().starts_with(repository + "@"))
        digest = known.get<std::string>().substr(repository.size() + 1);
    const std::string age = created > 0 ? human_duration(std::max<std::int64_t>(0, now.ns - created)) + " ago" : "N/A";
    out.add({flags.read.no_trunc ? "sha256:" + id : short_id(id), repository, tag, digest, age, go_time(created),
             decimal_size(image.value("Size", std::int64_t{0}), 3)});
  }
}

int list(Session& session, const ListFlags& flags) {
  const auto options = flags.read.listing();
  if (!options) return session.complain(options.refusal().text);
  auto typed = flags.read.filters;
  if (!flags.reference.empty()) typed.push_back("reference=" + flags.reference);
  const auto filters = filters_json(typed);
  if (!filters) return session.misuse(filters.refusal().text);
  const auto images =
      session.engine().get(fmt::format("/images/json?all={}&filters={}", flags.all, percent_encode(*filters)));
  if (!images) return session.fail(images.refusal());
  Listing out{{{"IMAGE ID", "ID"},
               {"REPOSITORY", "Repository"},
               {"TAG", "Tag"},
               {"DIGEST", "Digest"},
               {"CREATED", "CreatedSince"},
               {"CREATED AT", "CreatedAt"},
               {"SIZE", "Size"}}};
  for (const Json& image : *images) add_rows(out, image, flags, session.console.now());
  if (options->quiet || options->format == Format::json || options->form) return session.show(out, *options);
  const std::string columns = std::string{"table {{.Repository}}\t{{.Tag}}\t"} +
                              (flags.digests ? "{{.Digest}}\t" : "") + "{{.ID}}\t{{.CreatedSince}}\t{{.Size}}";
  return session.show(out, *parse_listing(columns, false));
}

void add_list(CLI::App& parent, Session& session, const char* name) {
  CLI::App* command = parent.add_subcommand(name, "List images");
  const auto flags = std::make_shared<ListFlags>();
  flags->read.add_output(*command);
  command->add_flag("--no-trunc", flags->read.no_trunc, "Don't truncate output");
  command->add_flag("-a,--all", flags->all, "Show all images");
  command->add_flag("--digests", flags->digests, "Show digests");
  command->add_option("reference", flags->reference);
  command->callback([=, &session] { session.action = [=, &session] { return list(session, *flags); }; });
}

void add_pull(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("pull", "Download an image from a registry");
  struct Flags {
    std::string name, platform;
    bool quiet = false;
  };
  const auto flags = std::make_shared<Flags>();
  command->add_flag("-q,--quiet", flags->quiet, "Suppress verbose output");
  command->add_option("--platform", flags->platform, "Set platform if server is multi-platform capable");
  command->add_option("name", flags->name)->required();
  command->callback([=, &session] {
    session.action = [=, &session] {
      const int code = pull_image(session, flags->name, flags->platform, flags->quiet ? nullptr : &session.console.out);
      if (code == kDone) session.console.out << full_reference(flags->name) << '\n';
      return code;
    };
  });
}

// An archive, or standard input, as the body of a call.
int upload(Session& session, const std::string& file, const std::string& path) {
  std::ifstream opened;
  if (!file.empty() && file != "-") {
    opened.open(file, std::ios::binary);
    if (!opened) return session.complain("open " + file + ": no such file or directory");
  }
  return follow_images(session,
                       {.method = "POST",
                        .path = path,
                        .upload = opened.is_open() ? &opened : &session.console.in,
                        .content_type = "application/x-tar"},
                       &session.console.out);
}

void add_load(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("load", "Load an image from a tar archive or STDIN");
  const auto file = std::make_shared<std::string>();
  const auto quiet = std::make_shared<bool>(false);
  command->add_option("-i,--input", *file, "Read from tar archive file, instead of STDIN");
  command->add_flag("-q,--quiet", *quiet, "Suppress the load output");
  command->callback([=, &session] {
    session.action = [=, &session] { return upload(session, *file, fmt::format("/images/load?quiet={}", *quiet)); };
  });
}

void add_import(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("import", "Import the contents from a tarball to create an image");
  struct Flags {
    std::string file, reference, message;
    std::vector<std::string> changes;
  };
  const auto flags = std::make_shared<Flags>();
  command->add_option("-c,--change", flags->changes, "Apply Dockerfile instruction to the created image")
      ->allow_extra_args(false);
  command->add_option("-m,--message", flags->message, "Set commit message for imported image");
  command->add_option("file", flags->file)->required()->check(check_not_empty);
  command->add_option("repository", flags->reference);
  command->callback([=, &session] {
    session.action = [=, &session] {
      const auto [name, tag] = split_tag(flags->reference);
      std::string path = fmt::format("/images/create?fromSrc=-&repo={}&tag={}&message={}", percent_encode(name),
                                     tag == "<none>" ? "" : percent_encode(tag), percent_encode(flags->message));
      for (const std::string& change : flags->changes) path += "&changes=" + percent_encode(change);
      return upload(session, flags->file, path);
    };
  });
}

int tag_image(Session& session, const std::string& source, const std::string& target) {
  const auto [name, tag] = split_tag(target);
  const auto done = session.engine().post(fmt::format("/images/{}/tag?repo={}&tag={}", source, percent_encode(name),
                                                      tag == "<none>" ? "" : percent_encode(tag)));
  return done ? kDone : session.fail(done.refusal());
}

void add_tag(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("tag", "Create a tag TARGET_IMAGE that refers to SOURCE_IMAGE");
  const auto names = std::make_shared<std::pair<std::string, std::string>>();
  command->add_option("source", names->first)->required();
  command->add_option("target", names->second)->required();
  command->callback(
      [=, &session] { session.action = [=, &session] { return tag_image(session, names->first, names->second); }; });
}

int remove(Session& session, const std::vector<std::string>& names, bool force) {
  int code = kDone;
  for (const std::string& name : names) {
    const auto gone =
        session.engine().ask({.method = "DELETE", .path = fmt::format("/images/{}?force={}", name, force)});
    if (!gone) {
      session.fail(gone.refusal());
      if (!force || gone.refusal().code != Errc::not_found) code = kFailed;
      continue;
    }
    for (const Json& each : *gone)
      for (const auto& [what, id] : each.items()) session.console.out << what << ": " << go_text(id) << '\n';
  }
  return code;
}

void add_remove(CLI::App& parent, Session& session, const char* name) {
  CLI::App* command = parent.add_subcommand(name, "Remove one or more images");
  const auto names = std::make_shared<std::vector<std::string>>();
  const auto force = std::make_shared<bool>(false);
  command->add_flag("-f,--force", *force, "Force removal of the image");
  command->add_option("images", *names)->required();
  command->callback([=, &session] { session.action = [=, &session] { return remove(session, *names, *force); }; });
}

int history(Session& session, const std::string& name, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  const auto layers = session.engine().get("/images/" + name + "/history");
  if (!layers) return session.fail(layers.refusal());
  Listing out{{{"IMAGE", "ID"},
               {"CREATED", "CreatedSince"},
               {"CREATED BY", "CreatedBy"},
               {"SIZE", "Size"},
               {"COMMENT", "Comment"}}};
  constexpr std::size_t kWidth = 45;
  for (const Json& layer : *layers) {
    std::string by = layer.value("CreatedBy", std::string{});
    if (!flags.no_trunc) by = shortened(by, kWidth);
    const std::string id = layer.value("Id", std::string{});
    const std::int64_t created = layer.value("Created", std::int64_t{0}) * 1'000'000'000;
    out.add({flags.no_trunc || id == "<missing>" ? id : short_id(without_algorithm(id)),
             human_duration(std::max<std::int64_t>(0, session.console.now().ns - created)) + " ago", by,
             decimal_size(layer.value("Size", std::int64_t{0}), 3), layer.value("Comment", std::string{})});
  }
  return session.show(out, *options);
}

void add_history(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("history", "Show the history of an image");
  const auto flags = std::make_shared<ReadFlags>();
  const auto name = std::make_shared<std::string>();
  command->add_option("--format", flags->format, "Format output: table, json or a Go template");
  command->add_flag("-q,--quiet", flags->quiet, "Only show image IDs");
  command->add_flag("--no-trunc", flags->no_trunc, "Don't truncate output");
  command->add_option("image", *name)->required();
  command->callback([=, &session] { session.action = [=, &session] { return history(session, *name, *flags); }; });
}

void add_short_forms(CLI::App& parent, Session& session) {
  add_build_command(parent, session);
  add_pull(parent, session);
  add_load(parent, session);
  add_import(parent, session);
  add_history(parent, session);
}

}  // namespace

void add_image_commands(CLI::App& app, Session& session) {
  CLI::App* image = app.add_subcommand("image", "Manage images")->require_subcommand(1);
  add_list(*image, session, "ls");
  add_remove(*image, session, "rm");
  add_short_forms(*image, session);
  add_tag(*image, session);
  add_engine_inspect(*image, session, {{"/images/", "/json"}});
  add_prune_command(*image, session, "images");
  add_list(app, session, "images");
  add_remove(app, session, "rmi");
  add_short_forms(app, session);
  add_tag_commands(app, session, tag_image);
}

}  // namespace skein::cli
