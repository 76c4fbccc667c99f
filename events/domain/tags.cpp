#include "events/domain/tags.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/image_pins.h"
#include "events/domain/log_retention.h"
#include "events/domain/settings.h"
#include "events/domain/stamp.h"

namespace skein::tags {
namespace {

constexpr std::array<std::string_view, 13> kReservedWords{"friday",   "midnight",  "monday",   "noon",  "now",
                                                          "saturday", "sunday",    "thursday", "today", "tomorrow",
                                                          "tuesday",  "wednesday", "yesterday"};
constexpr std::array<std::string_view, 10> kTagCommandWords{"add",     "create", "del", "delete", "help",
                                                            "inspect", "list",   "ls",  "remove", "rm"};

Refusal no_such_tag(const std::string& name) { return {Errc::not_found, "tag " + name + " not found"}; }

Result<void> check_moment(const Tag& tag) {
  if (tag.index() == 0 || tag.at_ns() <= 0) return invalid("a tag needs the index and the time of its record");
  if (!std::ranges::all_of(tag.images(), image_pins::is_short_image_id))
    return invalid("the images of a tag must be given by the first 12 hex digits of their ids");
  return {};
}

Result<void> check_room(const Cluster& state, const Tag& tag) {
  if (state.tags_size() >= kTagsMax)
    return invalid("a cluster has at most " + std::to_string(kTagsMax) + " tags; remove one with \"skein tag rm\"");
  int images = tag.images_size();
  for (const Tag& other : state.tags()) images += other.images_size();
  if (images <= kImagesMax) return {};
  return invalid("all tags together keep at most " + std::to_string(kImagesMax) +
                 " images; remove a tag with \"skein tag rm\"");
}

Decision decision_of(Event event) {
  Decision decision;
  decision.events.push_back(std::move(event));
  return decision;
}

}  // namespace

Result<void> check_name(std::string_view name) {
  if (name.size() > kNameBytesMax)
    return invalid("the name of a tag has at most " + std::to_string(kNameBytesMax) + " characters");
  const auto is_allowed = [](char c) { return is_alphanumeric(c) || c == '.' || c == '_' || c == '-'; };
  if (name.empty() || !is_letter(name.front()) || !std::ranges::all_of(name, is_allowed))
    return invalid("invalid tag name: it must begin with a letter, followed by letters, digits, '.', '_' or '-'");
  if (std::ranges::find(kReservedWords, lower_case(name)) != kReservedWords.end())
    return invalid("invalid tag name: \"" + std::string{name} + "\" would be mistaken for a time");
  if (std::ranges::find(kTagCommandWords, lower_case(name)) != kTagCommandWords.end())
    return invalid("invalid tag name: \"" + std::string{name} +
                   R"(" would be mistaken for a command; "skein tag ls" lists tags, "skein tag rm" removes them)");
  return {};
}

const Tag* find(const Cluster& state, std::string_view name) {
  const auto found = std::ranges::find_if(state.tags(), [&](const Tag& tag) { return tag.name() == name; });
  return found == state.tags().end() ? nullptr : &*found;
}

Result<Decision> decide(const Cluster& state, const CreateTag& command, const std::string& principal,
                        const DecideContext& context) {
  const Tag& wanted = command.tag();
  if (auto valid = check_name(wanted.name()); !valid) return valid.refusal();
  if (const Tag* taken = find(state, wanted.name()))
    return Refusal{Errc::already_exists, "tag " + wanted.name() + " already exists, at index " +
                                             std::to_string(taken->index()) + "; remove it first"};
  if (auto room = check_room(state, wanted); !room) return room.refusal();
  if (auto valid = check_moment(wanted); !valid) return valid.refusal();
  if (wanted.index() < state.dropped().last_index()) return log_retention::refusal(state);
  Event event = event_for(state.id());
  Tag& tag = *event.mutable_tag_created()->mutable_tag();
  tag.set_name(wanted.name());
  tag.set_index(wanted.index());
  tag.set_at_ns(wanted.at_ns());
  tag.set_created_at_ns(context.now.ns);
  tag.set_created_by(principal);
  *tag.mutable_images() = wanted.images();
  return decision_of(std::move(event));
}

Result<Decision> decide(const Cluster& state, const RemoveTag& command) {
  if (auto valid = check_name(command.name()); !valid) return valid.refusal();
  if (find(state, command.name()) == nullptr) return no_such_tag(command.name());
  Event event = event_for(state.id());
  event.mutable_tag_removed()->set_name(command.name());
  return decision_of(std::move(event));
}

bool is_about_tag(const Event& event) { return event.has_tag_created() || event.has_tag_removed(); }

void evolve(Cluster& state, const Event& event) {
  const std::string& name = event.has_tag_created() ? event.tag_created().tag().name() : event.tag_removed().name();
  auto& all = *state.mutable_tags();
  all.erase(std::remove_if(all.begin(), all.end(), [&](const Tag& tag) { return tag.name() == name; }), all.end());
  if (!event.has_tag_created()) return;
  *all.Add() = event.tag_created().tag();
  std::sort(all.pointer_begin(), all.pointer_end(), [](const Tag* a, const Tag* b) { return a->name() < b->name(); });
}

ImageRetention image_retention(const Cluster& state) {
  std::map<std::string_view, const Tag*> needed;
  for (const Tag& tag : state.tags())
    for (const std::string& image : tag.images()) needed.try_emplace(image, &tag);
  ImageRetention retention;
  retention.set_keep_ns(settings::duration_ns(state.spec(), settings::kImagesKeep));
  for (const auto& [image, tag] : needed) {
    TaggedImage& tagged = *retention.add_tagged();
    tagged.set_image(std::string{image});
    tagged.set_tag(tag->name());
  }
  return retention;
}

}  // namespace skein::tags
