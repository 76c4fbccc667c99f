// Tags of the cluster (events/domain/tags.h). A tag is made here, because the leader's actors do not read the past.
#include <utility>

#include "actors/ports/refused_outcome.h"
#include "events/domain/tags.h"
#include "events/views/ran_images.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_reader.h"

namespace skein {
namespace {

Json moment_tag_json(const Tag& tag) {
  return Json{{"Name", tag.name()}, {"Index", tag.index()}, {"Time", time_json(tag.at_ns())}};
}

// `index` 0: the present.
Result<Tag> tag_of_moment(Gateway& gateway, std::uint64_t index) {
  Tag tag;
  bool is_founded = false;
  const auto describe = [&](const View& view) {
    is_founded = view.cluster() != nullptr;
    tag.set_index(view.index().value());
    tag.set_at_ns(view.time().ns);
    for (std::string& image : images_of_moment(view)) tag.add_images(std::move(image));
  };
  if (index == 0)
    gateway.read(describe);
  else if (auto seen = gateway.read_at(LogIndex{index}, describe); !seen)
    return seen.refusal();
  if (!is_founded) return invalid("the cluster did not exist yet at index " + std::to_string(tag.index()));
  return tag;
}

Result<void> submit_for_tag(const ApiContext& context, Gateway& gateway, Command command, const Request& request) {
  const Result<Outcome> outcome = await_outcome(context, gateway, std::move(command), request);
  if (!outcome) return outcome.refusal();
  return outcome->code() == 0 ? Result<void>{} : refusal_in(*outcome);  // no script expects gRPC's words here
}

Result<Response> create_moment_tag(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "Tag", fault};
  const std::string name = from.text("Name");
  const std::uint64_t index = from.natural("Index");
  if (from.has("Index") && index == 0) from.complain("the first index of the log is 1");
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (auto valid = tags::check_name(name); !valid) return valid.refusal();
  Result<Tag> tag = tag_of_moment(**gateway, index);
  if (!tag) return tag.refusal();
  tag->set_name(name);
  Command command;
  *command.mutable_create_tag()->mutable_tag() = *tag;
  if (auto done = submit_for_tag(context, **gateway, std::move(command), request); !done) return done.refusal();
  return json_response(moment_tag_json(*tag), 201);
}

}  // namespace

ApiHandlers tag_handlers() {
  return {{{"POST", "/skein/v1/tags", "tag create", Effect::command, {}, Body::json}, create_moment_tag}};
}

}  // namespace skein
