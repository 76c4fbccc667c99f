#include "tools/skein/commands/tag_commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <ostream>
#include <utility>
#include <vector>

#include "events/domain/tags.h"
#include "tools/skein/commands/cluster_state.h"

namespace skein::cli {
namespace {

struct TagWords {
  std::optional<std::string> name, target;
  ReadFlags read;
  std::vector<std::string> removed;
};

int tag_moment(Session& session, const std::string& name, const ReadFlags& flags) {
  if (auto valid = tags::check_name(name); !valid)
    return session.misuse(valid.refusal().text + "; to tag an image: skein tag SOURCE_IMAGE TARGET_IMAGE");
  control::Question question;
  if (auto put = flags.put_moment(question, session); !put) return session.refuse(put.refusal());
  const auto moment = session.client->survey_at(control::SurveyRequest::TAG, question.at());
  if (!moment) return session.refuse(moment.refusal());
  if (moment->index() == 0) return session.misuse("the cluster did not exist yet at " + flags.at.value_or("present"));
  Command command;
  Tag& tag = *command.mutable_create_tag()->mutable_tag();
  tag.set_name(name);
  tag.set_index(moment->index());
  tag.set_at_ns(moment->at_ns());
  *tag.mutable_images() = moment->images();
  if (const auto done = session.client->submit(std::move(command)); !done) return session.fail(done.refusal());
  session.console.out << printable("{} is index {}\n", name, moment->index());
  return kDone;
}

int list_moment_tags(Session& session, const ReadFlags& flags) {
  return list_of_cluster(session, flags, [](const Cluster& cluster) {
    std::vector<const Tag*> in_order;
    for (const Tag& tag : cluster.tags()) in_order.push_back(&tag);
    std::ranges::stable_sort(in_order, {}, [](const Tag* tag) { return tag->index(); });
    Listing out{{{"NAME", "Name"},
                 {"INDEX", "Index"},
                 {"TIME", "Time"},
                 {"IMAGES", "Images"},
                 {"CREATED", "CreatedAt"},
                 {"CREATED BY", "CreatedBy"}}};
    for (const Tag* tag : in_order)
      out.add({tag->name(), std::to_string(tag->index()), rfc3339(WallTime{tag->at_ns()}),
               std::to_string(tag->images_size()), rfc3339(WallTime{tag->created_at_ns()}), tag->created_by()});
    return out;
  });
}

int remove_moment_tags(Session& session, const std::vector<std::string>& names) {
  if (names.empty()) return session.misuse("\"skein tag rm\" requires at least 1 name");
  int code = kDone;
  for (const std::string& name : names) {
    Command command;
    command.mutable_remove_tag()->set_name(name);
    if (const auto done = session.client->submit(std::move(command)); !done)
      code = session.fail(done.refusal());
    else
      session.console.out << name << '\n';
  }
  return code;
}

int tag_moment_or_image(Session& session, const TagWords& words, TagImage tag_image) {
  if (!words.name) return session.misuse("\"skein tag\" requires a name, or a source and a target image");
  if (!words.target) return tag_moment(session, *words.name, words.read);
  if (words.read.at) return session.misuse("--at is for naming a moment, which takes one name");
  return tag_image(session, *words.name, *words.target);
}

}  // namespace

void add_tag_commands(CLI::App& app, Session& session, TagImage tag_image) {
  CLI::App* tag =
      app.add_subcommand("tag", "Name a moment of the cluster; with two names, tag an image")->require_subcommand(0, 1);
  const auto words = std::make_shared<TagWords>();
  words->read.add_at(*tag);
  add_text_option(*tag, "name", words->name, "of the moment, or the source image");
  add_text_option(*tag, "target", words->target, "the new name of the image");
  add_list_of_cluster(*tag->add_subcommand("ls", "List the tags of moments"), session, list_moment_tags);
  CLI::App* remove = tag->add_subcommand("rm", "Remove one or more tags of moments");
  remove->add_option("names", words->removed);
  remove->callback(
      [=, &session] { session.action = [=, &session] { return remove_moment_tags(session, words->removed); }; });
  // Runs after the callback of a subcommand. In `skein tag IMAGE ls`, the last word is the name of an image.
  tag->callback([=, &session] {
    const std::vector<CLI::App*> chosen = tag->get_subcommands();
    if (!chosen.empty() && !words->name && !words->read.at) return;
    if (!chosen.empty() && (!words->name || words->target || !words->removed.empty())) {
      session.action = [&session] { return session.misuse("ls and rm must directly follow \"skein tag\""); };
      return;
    }
    if (!chosen.empty()) words->target = chosen.front()->get_name();
    session.action = [=, &session] { return tag_moment_or_image(session, *words, tag_image); };
  });
}

}  // namespace skein::cli
