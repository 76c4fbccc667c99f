// ControlService::Revert.
#include <algorithm>
#include <utility>
#include <vector>

#include "actors/ports/refused_outcome.h"
#include "runtime/api/access_objects.h"
#include "runtime/api/command_checks.h"
#include "runtime/control/answer_pages.h"
#include "runtime/control/control_service.h"
#include "runtime/grpc/status.h"
#include "runtime/history/revert/revert_request.h"
#include "runtime/query/leader_status.h"

namespace skein {
namespace {

void write_revert_plan(RevertPlan plan, grpc::ServerWriter<RevertReply>& out) {
  google::protobuf::RepeatedPtrField<RevertItem> items;
  items.Swap(plan.mutable_items());
  RevertReply page;
  *page.mutable_plan() = std::move(plan);
  std::size_t bytes = 0;
  for (RevertItem& item : items) {
    bytes += item.ByteSizeLong();
    *page.mutable_plan()->add_items() = std::move(item);
    if (bytes < kPageBytes) continue;
    out.Write(page);
    page.Clear();
    bytes = 0;
  }
  out.Write(page);
}

// The labels that a step gives its object, and those that the object has. Rules for "revert" may name either.
std::vector<AccessObject> objects_of_step(Gateway& gateway, const RevertStep& step) {
  const Command& command = step.command();
  const Aggregate kind = aggregate_of(command);
  std::vector<AccessObject> objects;
  const auto add = [&](const Labels& labels) {
    objects.push_back({aggregate_name(kind), step.object_id(), step.name(), label_map(labels)});
  };
  for (const Labels* labels : {&command.create_service().spec().labels(), &command.update_service().spec().labels(),
                               &command.create_network().spec().labels(), &command.restore_secret().spec().labels(),
                               &command.restore_config().spec().labels(), &command.relabel_secret().spec().labels(),
                               &command.relabel_config().spec().labels(), &command.update_node().spec().labels()})
    if (!labels->empty()) add(*labels);
  gateway.read([&](const View& view) {
    if (const Object object = view.object(kind, step.object_id())) add(object.labels());
  });
  return objects;
}

// The index at which the revert with this id has begun; 0: there is none. Refused: another command has the id.
Result<std::uint64_t> begun_before(Gateway& gateway, const std::string& id) {
  std::uint64_t index = 0;
  if (const Result<void> fresh = gateway.barrier(); !fresh) return fresh.refusal();
  gateway.read([&](const View& view) {
    if (const RememberedCommand* command = view.remembered(id)) index = command->index();
  });
  if (index == 0) return index;
  const Result<RecordPtr> record = gateway.record(LogIndex{index});
  if (!record) return record.refusal();
  if (std::ranges::any_of((*record)->events(), &Event::has_revert_begun)) return index;
  return invalid("the id " + id + " was used for another command");
}

}  // namespace

// A repeated request with the same id follows the revert that the first one has begun.
grpc::Status ControlService::Revert(grpc::ServerContext* context, const RevertRequest* request,
                                    grpc::ServerWriter<RevertReply>* out) {
  const bool confirms = !request->confirmed().empty();
  const char* call = confirms ? "Revert?confirmed" : "Revert";
  const Result<Caller> caller = admit(*context, call);
  if (!caller) return to_status(caller.refusal());
  const auto found = gateway_for(*context, "Submit");  // a quiet row, so that the call is not logged twice
  if (!found) return to_status(found.refusal());
  const std::shared_ptr<Gateway>& gateway = *found;
  RevertRequest asked = *request;
  Result<std::uint64_t> begun = confirms && !asked.id().empty() ? begun_before(*gateway, asked.id()) : std::uint64_t{0};
  if (!begun) return to_status(begun.refusal());
  if (asked.id().empty()) asked.set_id(random_id(ports_.rng));
  PreparedRevert revert;
  if (*begun == 0) {
    const auto may = [&](const Command& command) {
      Result<void> allowed = admit_command(ports_.checks, ports_.networks, *caller, command, *gateway);
      if (!allowed && confirms && ports_.on_answer) ports_.on_answer(*caller, command, refused({}, allowed.refusal()));
      return allowed;
    };
    const auto locate = [&](const std::vector<std::string>& images) { return locate_images(*gateway, images); };
    const auto statuses = [&] { return query_volume_status(*gateway); };
    Result<PreparedRevert> prepared = prepare_revert({*gateway, may, locate, ports_.find_in_registry, statuses}, asked);
    if (!prepared) return to_status(prepared.refusal());
    revert = *std::move(prepared);
    write_revert_plan(revert.plan, *out);
    if (!confirms) return grpc::Status::OK;
    for (const RevertStep& step : revert.steps.steps())
      for (const AccessObject& object : objects_of_step(*gateway, step))
        if (const Result<Caller> again = admit(*context, call, object); !again) return to_status(again.refusal());
    begun = begin_revert(*gateway, revert, asked, *caller, ports_.rng);
    if (!begun) return to_status(begun.refusal());
  }
  RevertReply reply;
  reply.set_revert_id(asked.id());
  reply.set_begun_index(*begun);
  out->Write(reply);
  const RevertSink sink{[out](const RevertReply& each) { return out->Write(each); }, gone(*context, gateway)};
  return end_of_stream(follow_revert(*gateway, *begun, revert.steps, sink), gateway);
}

}  // namespace skein
