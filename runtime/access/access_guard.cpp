#include "runtime/access/access_guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>
#include <utility>

#include "runtime/access/access_subject.h"
#include "runtime/access/used_objects.h"
#include "runtime/api/access_objects.h"
#include "runtime/api/api_context.h"
#include "runtime/api/control_operations.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

// The text of {"message": ...}.
std::string refusal_in(const Response& response) {
  const nlohmann::json json = json_or_null(response.body);
  if (json.is_object() && json.contains("message") && json["message"].is_string()) return json["message"];
  return "status " + std::to_string(response.status);
}

// Those after which the task's container has ended.
bool ends_container(std::string_view action) {
  constexpr std::array<std::string_view, 4> kEnds{"container kill", "container stop", "container restart",
                                                  "container rm"};
  return std::ranges::find(kEnds, action) != kEnds.end();
}

bool is_refused(const Response& response) { return response.status >= 400; }
bool is_read(Effect effect) { return effect == Effect::quiet || effect == Effect::read || effect == Effect::disclose; }
bool creates_container(const Operation& operation) { return operation.action == "container create"; }

// A user of a manager looks into a container of this node.
bool is_remote_look(const Operation& operation, const Request& request) {
  return request.peer.forwarded && is_read(operation.effect) &&
         operation.subject.kind == RequestSubject::Kind::container;
}

// Of an operation that nobody has denied.
bool is_logged(const Operation& operation, const Response& response, AccessLevel level) {
  if (operation.effect == Effect::quiet || response.status == 304) return false;
  if (level == AccessLevel::all) return true;
  if (is_read(operation.effect)) return false;
  if (creates_container(operation) && response.status == 404) return false;  // the client pulls, and asks again
  if (operation.method == "HEAD" && response.status == 404) return false;    // `cp` asks whether its target exists
  return operation.effect == Effect::act || is_refused(response);
}

// What was made, as the answer names it.
void add_created(const Response& response, const ContainerDirectory& containers, NodeAccess& access) {
  const nlohmann::json json = json_or_null(response.body);
  if (!json.is_object() || !json.contains("Id") || !json["Id"].is_string()) return;
  if (const auto made = containers.find(json["Id"])) access = access_to(*made);
}

Result<void> check_reader(const Operation& operation, const Peer& peer) {
  if (peer.lacks_output && operation.effect == Effect::disclose)
    return Refusal{Errc::forbidden, "this token lacks the scope output, so it cannot read the output of services"};
  if (!peer.auditor || operation.readers == Readers::auditors) return {};
  if (operation.action == "service logs")
    return Refusal{Errc::forbidden, "the certificate of an auditor does not allow reading the output of services"};
  return Refusal{Errc::forbidden, "the certificate of an auditor allows reading the event log, and nothing else"};
}

NodeAccess access_of(std::string_view action, const AccessObject& object, const Result<void>& outcome) {
  NodeAccess access;
  access.set_id(object.id.empty() ? object.name : object.id);
  access.mutable_access()->set_action(std::string{action});
  access.mutable_access()->set_name(object.name);
  if (!outcome) access.mutable_access()->set_refusal(outcome.refusal().text);
  return access;
}

}  // namespace

// One request: who asks, what it is about, and whether a rule has denied it.
class AccessGuard::RequestPermit final : public Permit {
 public:
  RequestPermit(AccessGuard& guard, const ApiContext& context, const Operation& operation, Caller caller,
                AccessSubject subject)
      : guard_{guard},
        context_{context},
        operation_{operation},
        caller_{std::move(caller)},
        subject_{std::move(subject)} {}

  Result<void> ask_about(const AccessObject& object) override {
    AccessLogged& access = *subject_.access.mutable_access();
    if (access.name().empty()) {
      access.set_name(object.name);
      subject_.access.set_id(object.id.empty() ? object.name : object.id);
    } else if (access.name() != object.name) {
      access.add_options(std::string{object.kind} + "=" + object.name);
    }
    return ask(operation_.action, object.labels);
  }
  Result<void> ask_to_use(const AccessObject& object) override {
    if (guard_.rules_.get()->empty()) return {};
    std::vector<AccessObject> objects;
    if (const std::shared_ptr<Gateway> gateway = object.kind == "volume" ? context_.gateway() : nullptr)
      objects = read(*gateway, [&](const View& view) { return volume_in_cluster(object.name, view); });
    objects.push_back(object);
    Result<void> may = guard_.check_uses(caller_, operation_.action, std::move(objects));
    has_denied_ = has_denied_ || !may;
    return may;
  }
  Result<void> ask_also(std::string_view action) override { return ask(action, subject_.labels); }

  Result<void> ask_to_prune(std::string_view removal, const AccessObject& object) override {
    for (const std::string_view action : {removal, operation_.action}) {
      Result<void> may = guard_.check(caller_, action, [&] { return object.labels; });
      if (may) continue;
      guard_.log_.note(caller_, access_of(action, object, may));
      return may;
    }
    return {};
  }
  void note_pruned(const AccessObject& object) override {
    guard_.log_.note(caller_, access_of(operation_.action, object, {}));
  }

  void note_forwarded() override { was_forwarded_ = true; }

  bool was_forwarded() const { return was_forwarded_; }
  bool has_denied() const { return has_denied_; }
  bool is_about_task() const { return subject_.is_task; }
  NodeAccess& access() { return subject_.access; }
  void note() {
    subject_.access.mutable_access()->set_action(std::string{operation_.action});
    guard_.log_.note(caller_, subject_.access, is_read(operation_.effect) ? AccessKind::read : AccessKind::change);
  }

 private:
  Result<void> ask(std::string_view action, const LabelMap& labels) {
    Result<void> may = guard_.check(caller_, action, [&] { return labels; });
    has_denied_ = has_denied_ || !may;
    return may;
  }

  AccessGuard& guard_;
  const ApiContext& context_;
  const Operation& operation_;
  const Caller caller_;
  AccessSubject subject_;
  bool has_denied_ = false, was_forwarded_ = false;
};

void AccessGuard::set_rules(AccessRules rules) { rules_.set(std::move(rules)); }

Result<void> AccessGuard::check(const Caller& caller, std::string_view action,
                                const std::function<LabelMap()>& labels) const {
  const std::shared_ptr<const AccessRules> rules = rules_.get();
  if (rules->empty()) return {};
  return rules->check(caller.principal, std::string{action}, labels, is_user_in_group);
}

Response AccessGuard::answer(const ApiContext& context, const Operation& operation, Request& request,
                             const Answer& inner) {
  if (request.permit) return inner(request);  // the console passes it on to the Engine API
  // The labels of a command's objects are checked when it is submitted.
  const bool looks = has_rules(operation.effect)
                         ? operation.effect != Effect::command
                         : log_.level() == AccessLevel::all || is_remote_look(operation, request);
  const auto permit = std::make_shared<RequestPermit>(
      *this, context, operation, caller_of(request),
      looks ? find_subject(context, operation, request) : typed_subject(operation.subject, request));
  Result<void> allowed = check_reader(operation, request.peer);
  if (allowed && has_rules(operation.effect)) allowed = permit->ask_also(operation.action);
  // Before it ends: the log is to have the reason first.
  const bool early = allowed && permit->is_about_task() && ends_container(operation.action);
  if (early) permit->note();
  request.permit = permit;
  Response response = allowed ? inner(request) : error_response(allowed.refusal());
  request.permit.reset();
  const bool is_denied = !allowed || permit->has_denied();
  if (permit->was_forwarded()) return response;
  if (is_remote_look(operation, request) && !is_refused(response) && log_.level() != AccessLevel::all) {
    permit->access().mutable_access()->set_action(std::string{operation.action});
    log_.note_repeated(caller_of(request), permit->access());
  }
  if ((!is_denied && !is_logged(operation, response, log_.level())) || (early && !is_refused(response)))
    return response;
  if (is_refused(response))
    permit->access().mutable_access()->set_refusal(refusal_in(response));
  else if (creates_container(operation))
    add_created(response, context.containers, permit->access());
  permit->note();
  return response;
}

Router::Guard AccessGuard::for_routes(const ApiContext& context) {
  return [this, &context](const Operation& operation, Request& request, const Answer& inner) {
    return answer(context, operation, request, inner);
  };
}

Result<void> AccessGuard::check_call(const Caller& caller, const Operation& operation, const AccessObject& object) {
  Result<void> may =
      has_rules(operation.effect) ? check(caller, operation.action, [&] { return object.labels; }) : Result<void>{};
  const bool logs_reads = log_.level() == AccessLevel::all && operation.effect != Effect::quiet;
  if (!may || (logs_reads && is_read(operation.effect)))
    log_.note(caller, access_of(operation.action, object, may), AccessKind::read);
  return may;
}

Result<void> AccessGuard::check_uses(const Caller& caller, std::string_view action,
                                     std::vector<AccessObject> objects) const {
  std::set<std::string> volumes;
  for (const AccessObject& object : objects)
    if (object.kind == "volume" && volumes_ != nullptr) volumes.insert(object.name);
  for (const std::string& name : volumes)
    if (const Result<Volume> here = volumes_->find(name)) objects.push_back(object_of(*here));
  for (const AccessObject& object : objects)
    for (const std::string& word : {fmt::format("{} use", object.kind), std::string{action}})
      if (const Result<void> may = check(caller, word, [&] { return object.labels; }); !may)
        return Refusal{may.refusal().code, fmt::format("{} {}: {}", object.kind, object.name, may.refusal().text)};
  return {};
}

// A deployment sends the content of each secret and config, also if it is the same.
Result<void> AccessGuard::check_new_content(const Caller& caller, const Command& command, Gateway& gateway) const {
  const ReplacedContent replaced = read(gateway, [&](const View& view) { return content_replaced_by(command, view); });
  for (const LabelMap& labels : replaced.services) {
    const Result<void> may = check(caller, "service update", [&] { return labels; });
    if (may) continue;
    if (command.restore_secret().content() + command.restore_config().content() == replaced.payload) return {};
    const Result<std::string> present = gateway.payload(replaced.payload);
    if (present && *present == command.relabel_secret().data() + command.relabel_config().data()) return {};
    return Refusal{may.refusal().code, "new content would update a service: " + may.refusal().text};
  }
  return {};
}

Result<void> AccessGuard::check_command(const Caller& caller, const Command& command, Gateway& gateway) const {
  if (rules_.get()->empty()) return {};
  std::vector<LabelMap> sets;  // read only if a rule for this user and command has labels
  Result<void> may = check(caller, action_of(command), [&] {
    sets = read(gateway, [&](const View& view) { return labels_for_rules(command, view); });
    return sets.front();
  });
  for (std::size_t n = 1; may && n < sets.size(); ++n) may = check(caller, action_of(command), [&] { return sets[n]; });
  if (may)
    may = check_uses(caller, action_of(command),
                     read(gateway, [&](const View& view) { return objects_used_by(command, view); }));
  if (may) may = check_new_content(caller, command, gateway);
  const std::string_view also = action_on_kept_versions(command);
  if (!may || also.empty()) return may;
  for (const LabelMap& labels : read(gateway, [&](const View& view) { return labels_of_kept_versions(command, view); }))
    for (const std::string_view action : {action_of(command), also})
      if (may = check(caller, action, [&] { return labels; }); !may) return may;
  return may;
}

AccessChecks AccessGuard::checks() {
  return {[this](const Caller& caller, const Command& command, Gateway& gateway) {
            return check_command(caller, command, gateway);
          },
          [this](const Caller& caller, const Operation& operation, const AccessObject& object) {
            return check_call(caller, operation, object);
          },
          [this](const Caller& caller, const Operation& operation, const AccessObject& object,
                 const Result<void>& outcome) { log_.note(caller, access_of(operation.action, object, outcome)); }};
}

void AccessGuard::answered(const Caller& caller, const Command& command, const Outcome& outcome) {
  if (outcome.code() == 0) return;
  const Refusal why{static_cast<Errc>(outcome.code()), outcome.text()};
  log_.note(caller, access_of(action_of(command), {{}, {}, subject_name(command), {}}, why));
}

void AccessGuard::denied(const ApiContext& context, const Operation& operation, const Request& request,
                         const Refusal& why) {
  if (operation.effect == Effect::quiet) return;
  RequestPermit permit{*this, context, operation, caller_of(request), find_subject(context, operation, request)};
  permit.access().mutable_access()->set_refusal(why.text);
  permit.note();
}

}  // namespace skein
