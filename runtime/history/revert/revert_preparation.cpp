#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/revert/revert_check.h"
#include "actors/plan/revert/revert_data.h"
#include "actors/plan/revert/revert_plan.h"
#include "events/domain/file.h"
#include "events/domain/image_pins.h"
#include "events/domain/revert.h"
#include "events/views/event_targets.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/history/revert/revert_moment.h"
#include "runtime/history/revert/revert_request.h"
#include "runtime/query/spec_state.h"

namespace skein {
namespace {

Result<void> check_revert_request(const RevertRequest& request) {
  for (const std::string* text : {&request.stack(), &request.service(), &request.command(), &request.id()})
    if (text->size() > kRevertNameBytesMax)
      return invalid(fmt::format("a name or id has at most {} bytes", kRevertNameBytesMax));
  const int scopes = !request.stack().empty() + !request.service().empty() + !request.command().empty();
  const bool has_moment = request.to_case() != RevertRequest::TO_NOT_SET;
  if (scopes > 1) return invalid("give only one of --stack, --service and --command");
  if (scopes == 0 && !has_moment) return invalid("give --to, --stack, --service or --command");
  if (has_moment && !request.command().empty()) return invalid("give either --to or --command");
  return {};
}

using ImageNeeds = std::vector<const plan::NeededImage*>;  // of one image; not empty

std::string services_in_need(const ImageNeeds& needs) {
  constexpr std::size_t kNamedMax = 10;
  std::string text = needs.size() == 1 ? "service " : "services ";
  for (std::size_t i = 0; i < std::min(needs.size(), kNamedMax); ++i) text += (i == 0 ? "" : ", ") + needs[i]->service;
  if (needs.size() > kNamedMax) text += fmt::format(" and {} more", needs.size() - kNamedMax);
  return text;
}

class RevertPreparation {
 public:
  RevertPreparation(const RevertPorts& ports, const RevertRequest& request)
      : ports_{ports}, gateway_{ports.gateway}, request_{request} {}

  Result<PreparedRevert> run();

 private:
  void resolve_service_id(const View& view);
  Result<Moment> find_moment();
  Result<void> read_states(const Moment& moment);
  plan::RevertOptions options() const;
  Result<void> check_unchanged_since(const plan::RevertDraft& draft);
  Result<void> add_data(plan::RevertDraft& draft);
  void check_cluster(const plan::RevertDraft& draft);
  void check_image(const ImageNeeds& needs, const ImageLocations& locations);
  Result<void> check_images(const std::vector<plan::NeededImage>& images);
  void describe(plan::RevertDraft draft);

  const RevertPorts& ports_;
  Gateway& gateway_;
  const RevertRequest& request_;
  plan::RevertScope scope_;
  std::optional<UndoneCommands> undone_;
  plan::RevertState past_, now_;
  PreparedRevert prepared_;
  RevertPlan& plan_ = prepared_.plan;
};

// A text that is shorter than a printed id may be the name of a removed service.
void RevertPreparation::resolve_service_id(const View& view) {
  if (scope_.service.size() < kPrintedIdSize) return;
  if (const Result<ServicePtr> found = view.find_service(scope_.service)) scope_.service = (*found)->spec().name();
}

Result<Moment> RevertPreparation::find_moment() {
  scope_ = {request_.stack(), request_.service(), {}, request_.nodes()};
  std::uint64_t last = 0;
  gateway_.read([&](const View& view) {
    last = view.index().value();
    resolve_service_id(view);
  });
  if (request_.has_to_index()) return Moment{LogIndex{request_.to_index()}};
  if (request_.has_to_ns()) return Moment{WallTime{request_.to_ns()}};
  Result<UndoneCommands> undone = request_.command().empty() ? last_burst(gateway_, scope_, last)
                                                             : command_to_undo(gateway_, request_.command(), last);
  if (!undone) return undone.refusal();
  undone_ = *std::move(undone);
  if (!request_.command().empty()) scope_.objects = undone_->objects;
  plan_.set_undoes(undone_->text);
  return Moment{LogIndex{undone_->before}};
}

Result<void> RevertPreparation::read_states(const Moment& moment) {
  const auto into = [this](plan::RevertState& state) {
    return [this, &state](const View& view) {
      resolve_service_id(view);
      state = plan::revert_state_of(view);
      plan::read_runs(view, scope_, state);
    };
  };
  if (Result<void> read = gateway_.read_at(moment, into(past_)); !read) return read;
  gateway_.read(into(now_));
  if (now_.cluster->id().empty())
    return Refusal{Errc::unavailable, "this manager is stopping, or is leaving the swarm"};
  if (past_.cluster->id().empty()) return invalid("the swarm did not exist yet at that moment");
  const auto has_any = [this](Aggregate kind, const auto& objects) {
    return std::ranges::any_of(objects, [&](const auto& each) {
      return scope_.has({kind, each.first}, each.second->spec().labels());
    });
  };
  for (const plan::RevertState* state : {&past_, &now_})
    if (scope_.objects || has_any(Aggregate::service, state->services) ||
        has_any(Aggregate::network, state->networks) || has_any(Aggregate::secret, state->secrets) ||
        has_any(Aggregate::config, state->configs))
      return {};
  if (scope_.stack.empty() && scope_.service.empty()) return {};
  return Refusal{Errc::not_found,
                 fmt::format("there is no {}, neither now nor at that moment",
                             scope_.stack.empty() ? "service " + scope_.service : "stack " + scope_.stack)};
}

plan::RevertOptions RevertPreparation::options() const {
  plan::RevertOptions options{request_.current_images(), request_.current_secrets()};
  options.with_data = request_.with_data();
  if (!request_.show_values()) options.compare.hide = hiding(value_key(gateway_).value_or(""));
  options.same_content = [this](const std::string& one, const std::string& other) {
    const Result<std::string> first = gateway_.payload(one), second = gateway_.payload(other);
    return first && second && file::same_data(*first, *second);
  };
  options.name_has_moved = [this, known = std::map<std::string, std::vector<ImageLocation>>{}](
                               const std::string& name, const std::string& id) mutable {
    const auto [locations, is_new] = known.try_emplace(name);
    if (is_new)
      if (Result<ImageLocations> asked = ports_.locate_images({name})) locations->second = std::move(asked->of[name]);
    const auto is_other = [&id](const ImageLocation& location) { return location.image_id != id; };
    return locations->second.empty() || std::ranges::any_of(locations->second, is_other);
  };
  return options;
}

// An object has changed since the command if a revert to the moment after it would change the object.
Result<void> RevertPreparation::check_unchanged_since(const plan::RevertDraft& draft) {
  if (!scope_.objects || draft.items.empty()) return {};
  plan::RevertState after;
  const auto reader = [&after](const View& view) { after = plan::revert_state_of(view); };
  if (Result<void> read = gateway_.read_specs_at(LogIndex{undone_->after}, reader); !read) return read;
  plan::RevertOptions only_specs = options();
  only_specs.current_images = true;
  std::set<plan::ObjectName> changed = undone_->overwritten;
  for (const RevertItem& item : plan::plan_revert(after, now_, scope_, only_specs).items)
    changed.insert(plan::name_of_part(item.part()));
  for (const RevertItem& item : draft.items)
    if (const plan::ObjectName object = plan::name_of_part(item.part());
        changed.contains(object) && scope_.objects->contains(object))
      plan_.add_refusals(
          fmt::format("{} {} has changed since that command; --to {} with its --stack or --service undoes the "
                      "later changes, too",
                      item.part().kind(), item.part().name(), undone_->before));
  return {};
}

Result<void> RevertPreparation::add_data(plan::RevertDraft& draft) {
  plan::warn_of_lost_snapshots(past_, now_, scope_, draft);
  if (!request_.with_data()) {
    plan::warn_of_missing_data(past_, now_, scope_, draft);
    return {};
  }
  plan::RevertData data;
  const std::int64_t typed_ns = request_.has_to_index() ? request_.data_to_ns() : request_.to_ns();
  data.moment = {past_.index, typed_ns != 0 ? typed_ns : past_.at_ns, typed_ns != 0};
  data.moment.tagged_at_ns = volume::tagged_at_ns(*now_.cluster, past_.index);
  if (past_.index < now_.index) {
    const Result<RecordPtr> following = gateway_.record(LogIndex{past_.index + 1});
    if (!following) return following.refusal();
    data.moment.next_at_ns = (*following)->at_ns();
  }
  data.record_at = [this](std::uint64_t index) {
    const Result<RecordPtr> record = gateway_.record(LogIndex{index});
    return record ? Record{**record} : Record{};
  };
  if (ports_.read_volume_status && !now_.volumes.empty()) {
    Result<VolumeStatusList> statuses = ports_.read_volume_status();
    if (!statuses) return statuses.refusal();
    data.statuses = *std::move(statuses);
  }
  plan::add_data_to_revert(past_, now_, scope_, data, draft);
  return {};
}

void RevertPreparation::check_cluster(const plan::RevertDraft& draft) {
  if (now_.cluster->has_revert()) plan_.add_refusals(revert::under_way(now_.cluster->revert()).text);
  std::size_t bytes = 0;
  for (const RevertStep& step : draft.steps) bytes += step.ByteSizeLong();
  if (draft.steps.size() > plan::kRevertStepsMax || bytes > plan::kRevertBytesMax)
    plan_.add_refusals(
        fmt::format("a revert has at most {} steps and {} MiB of specs; revert one stack or service at a time",
                    plan::kRevertStepsMax, plan::kRevertBytesMax / 1024 / 1024));
}

void RevertPreparation::check_image(const ImageNeeds& needs, const ImageLocations& locations) {
  const plan::NeededImage& image = *needs.front();
  if (const auto found = locations.of.find(image.on_nodes); found != locations.of.end() && !found->second.empty()) {
    if (image.in_registry.empty() && std::ranges::none_of(found->second, &ImageLocation::supplies))
      plan_.add_warnings("The image of " + services_in_need(needs) +
                         " is only on workers without the label skein.images=share; other nodes cannot run it.");
    return;
  }
  const bool is_pinned = image_pins::is_image_id(image.on_nodes);
  std::string why =
      fmt::format("no node has the image {}{} of {}", image.name,
                  is_pinned ? " (" + image_pins::short_image_id(image.on_nodes) + ")" : "", services_in_need(needs));
  if (!locations.silent.empty()) why += fmt::format(" ({} did not answer)", locations.silent.size());
  if (!image.in_registry.empty() && ports_.find_in_registry) {
    const Result<std::string> auth = image.auth_payload.empty() ? std::string{} : gateway_.payload(image.auth_payload);
    const Result<void> found = ports_.find_in_registry(image.in_registry, auth ? *auth : std::string{});
    if (found) return;
    why += ", and its registry does not supply it: " + found.refusal().text;
  }
  if (!is_pinned && !locations.silent.empty()) return plan_.add_warnings("Perhaps " + why + ".");
  plan_.add_refusals(why + (is_pinned ? "; --current-images uses what its name means at present" : ""));
}

Result<void> RevertPreparation::check_images(const std::vector<plan::NeededImage>& images) {
  std::map<std::string, ImageNeeds> distinct;
  for (const plan::NeededImage& image : images) distinct[image.on_nodes].push_back(&image);
  for (auto first = distinct.begin(); first != distinct.end();) {
    std::vector<std::string> asked;
    for (; first != distinct.end() && asked.size() < kImagesAskedMax; ++first) asked.push_back(first->first);
    const Result<ImageLocations> locations = ports_.locate_images(asked);
    if (!locations) return locations.refusal();
    for (const std::string& reference : asked) check_image(distinct.at(reference), *locations);
  }
  return {};
}

void RevertPreparation::describe(plan::RevertDraft draft) {
  RevertIntent& intent = prepared_.intent;
  intent.set_to_index(past_.index);
  intent.set_to_ns(past_.at_ns);
  intent.set_stack(scope_.stack);
  intent.set_service(scope_.service);
  if (undone_) intent.set_undone_command(undone_->command_id);
  for (RevertItem& item : draft.items) {
    *intent.add_parts() = item.part();
    *plan_.add_items() = std::move(item);
  }
  for (const RevertStep& step : draft.steps)
    if (step.command().has_restore_volume()) intent.add_volumes(step.object_id());
  for (RevertStep& step : draft.steps) *prepared_.steps.add_steps() = std::move(step);
  for (std::string& warning : draft.warnings) plan_.add_warnings(std::move(warning));
  plan_.set_to_index(past_.index);
  plan_.set_to_ns(past_.at_ns);
  plan_.set_planned_at_index(now_.index);
  plan_.set_steps(static_cast<std::uint32_t>(prepared_.steps.steps_size()));
  plan_.set_digest(plan::hash_of_bytes(intent.SerializeAsString() + prepared_.steps.SerializeAsString()));
  plan_.set_with_data(request_.with_data());
  if (request_.with_data())
    plan_.add_not_covered("the data in other volumes, in bind mounts and outside the cluster");
  else if (plan::volumes_in_scope(past_, now_, scope_).empty())
    plan_.add_not_covered("the data in volumes");
  else
    plan_.add_not_covered("the data in volumes (see --with-data)");
  plan_.add_not_covered("containers of \"docker run\"");
  if (!scope_.stack.empty() || !scope_.service.empty() || scope_.objects) return;
  if (!scope_.nodes) plan_.add_not_covered("labels and availability of nodes (see --nodes)");
  plan_.add_not_covered("settings, members, certificates, tokens and registry logins");
}

Result<PreparedRevert> RevertPreparation::run() {
  if (const Result<void> valid = check_revert_request(request_); !valid) return valid.refusal();
  if (const Result<void> fresh = gateway_.barrier(); !fresh) return fresh.refusal();
  const Result<Moment> moment = find_moment();
  if (!moment) return moment.refusal();
  if (const Result<void> read = read_states(*moment); !read) return read.refusal();
  plan::RevertDraft draft = plan::plan_revert(past_, now_, scope_, options());
  if (const Result<void> added = add_data(draft); !added) return added.refusal();
  check_cluster(draft);
  if (const Result<void> read = check_unchanged_since(draft); !read) return read.refusal();
  for (std::string& refusal : draft.refusals) plan_.add_refusals(std::move(refusal));
  for (const RevertStep& step : draft.steps)
    if (const Result<void> may = ports_.admit(step.command()); !may)
      plan_.add_refusals("cannot " + plan::step_text(step) + ": " + may.refusal().text);
  if (const Result<void> asked = check_images(draft.images); !asked) return asked.refusal();
  if (request_.confirmed().empty() && !scope_.objects && !draft.steps.empty())
    if (const Result<void> read = offer_better_moments(gateway_, scope_, past_, now_.index, plan_); !read)
      return read.refusal();
  describe(std::move(draft));
  return std::move(prepared_);
}

}  // namespace

Result<PreparedRevert> prepare_revert(const RevertPorts& ports, const RevertRequest& request) {
  return RevertPreparation{ports, request}.run();
}

}  // namespace skein
