#include "tests/actors/plan/certificate/certifier_world.h"

#include <algorithm>
#include <set>
#include <utility>

#include "events/base/check.h"
#include "events/domain/payload_refs.h"
#include "events/domain/stamp.h"

namespace skein::plan {

using Status = AcmeAnswer::Status;

AcmeAnswer SimulatedAuthority::answer(const AcmeCall& call) {
  calls.push_back(call.kind);
  if (const std::optional<AcmeAnswer> other = intercept ? intercept(call) : std::nullopt) return *other;
  switch (call.kind) {
    case AcmeCall::Kind::register_account:
      return {.url = call.login->directory + "/" + call.login->key_pem, .orders_url = "orders"};
    case AcmeCall::Kind::find_order:
      for (std::size_t i = 0; i < orders.size(); ++i)
        if (orders[i].host == call.host && orders[i].status <= Status::ready) return {.url = std::to_string(i)};
      return {};
    case AcmeCall::Kind::create_order:
      orders.push_back({call.host, call.now.ns});
      return {.url = std::to_string(orders.size() - 1)};
    case AcmeCall::Kind::probe_entries:
      return entries_answer ? AcmeAnswer{.status = Status::valid} : AcmeAnswer{.silent = {"10.0.0.1:80"}};
    case AcmeCall::Kind::probe_name:
      return {.error = AcmeError{{}, "no such host", 0}};
    case AcmeCall::Kind::publish:
      records[call.dns.name()] = call.dns.value();
      return {};
    case AcmeCall::Kind::withdraw:
      if (records[call.dns.name()] == call.dns.value() || records[call.dns.name()].empty())
        records.erase(call.dns.name());
      return {};
    case AcmeCall::Kind::find_program:
    case AcmeCall::Kind::read_window:
      return {};
    default:
      return answer_about(orders.at(std::stoul(call.url)), call);
  }
}

// What is under way ends after the order has been read once.
AcmeAnswer SimulatedAuthority::answer_about(Order& order, const AcmeCall& call) {
  const std::string& url = call.url;
  if (call.kind == AcmeCall::Kind::read_order) {
    AcmeAnswer answer{.status = order.status, .authorization_url = url, .finalize_url = url, .certificate_url = url};
    const auto record = records.find("_acme-challenge." + without_wildcard(order.host) + ".");
    const bool is_proved = call.dns.program().empty() || (record != records.end() && record->second == "proof" + url);
    if (order.status == Status::processing) order.status = Status::valid;
    if (order.status == Status::pending && order.challenged)
      order.status = validates && is_proved ? Status::ready : Status::invalid;
    return answer;
  }
  if (call.kind == AcmeCall::Kind::read_authorization) {
    if (order.status == Status::invalid)
      return {.status = Status::invalid, .cause = AcmeError{"connection", "timeout"}};
    const AcmeChallenge challenge{url, !order.challenged, "proof" + url};
    return {.status = order.status == Status::pending ? Status::pending : Status::valid,
            .http = challenge,
            .dns = challenge};
  }
  if (call.kind == AcmeCall::Kind::start_challenge) {
    CHECK(!std::exchange(order.challenged, true));
  } else if (call.kind == AcmeCall::Kind::finalize) {
    CHECK(order.status == Status::ready);
    order.status = Status::processing;
    order.key = call.key_pem;
  } else {
    return {.chain = order.host + " " + std::to_string(call.now.ns + life_ns) + " " + order.key};
  }
  return {};
}

CertifierWorld::CertifierWorld() {
  change_leader();
  Event founded = event_for("cluster");
  founded.mutable_cluster_founded();
  log(founded);
}

void CertifierWorld::log(Event event) { log(Decision{{std::move(event)}, {}}); }

void CertifierWorld::log(Decision decision) {
  Record record;
  record.set_index(view.index().value() + 1);
  record.set_at_ns(now.ns);
  for (Payload& payload : decision.payloads) payloads_[payload.digest()] = payload;
  for (Event& event : decision.events) {
    if (event.has_payload_erased()) CHECK(payloads_.erase(event.payload_erased().payload()) == 1);
    *record.add_events() = std::move(event);
  }
  for (const Change& change : view.apply(record)) certifier_->follow(change);
}

void CertifierWorld::set(const std::string& setting, const std::string& value) {
  Event event = event_for("cluster");
  event.mutable_setting_changed()->set_name(setting);
  event.mutable_setting_changed()->set_value(value);
  log(event);
}

void CertifierWorld::route(const std::string& service, const std::string& host, const std::string& secret) {
  Event event = event_for(service);
  ServiceSpec& spec = view.service(service) ? *event.mutable_service_updated()->mutable_spec()
                                            : *event.mutable_service_created()->mutable_spec();
  spec.set_name(service);
  for (const auto& [key, value] :
       std::map<std::string, std::string>{{"certificate", secret}, {"host", host}, {"port", "80"}}) {
    if (value.empty()) continue;
    Label& label = *spec.add_labels();
    label.set_key("skein.http." + key);
    label.set_value(value);
  }
  log(event);
}

void CertifierWorld::remove_service(const std::string& service) {
  Event event = event_for(service);
  event.mutable_service_removed();
  log(event);
}

void CertifierWorld::put_secret(const std::string& name, const std::string& text) {
  Decision decision;
  Event event = event_for(name);
  const std::string digest = detach_into(decision, text, rng_);
  if (view.secret(name)) {
    event.mutable_secret_replaced()->mutable_content()->set_payload(digest);
  } else {
    event.mutable_secret_created()->mutable_spec()->set_name(name);
    event.mutable_secret_created()->mutable_spec()->set_payload(digest);
  }
  decision.events.push_back(event);
  log(decision);
}

Result<void> CertifierWorld::renew(const std::string& host) {
  Command command;
  command.mutable_renew_certificate()->set_certificate_id(certificate(host)->id());
  const Result<Decision> decision = certifier_->decide(command, now);
  if (!decision) return decision.refusal();
  log(*decision);
  return {};
}

void CertifierWorld::change_leader() {
  const auto read = [this](const std::string& digest) -> Result<Payload> {
    const auto found = payloads_.find(digest);
    if (found == payloads_.end()) return Refusal{Errc::not_found, "erased"};
    return found->second;
  };
  certifier_ = std::make_unique<Certifier>(Certifier::Parts{crypto, read, rng_, is_restored});
  if (view.cluster()) certifier_->follow({Aggregate::cluster, "cluster", false, view.cluster()});
  certifier_->follow({Aggregate::route_authority, "cluster", false, view.route_authority()});
  for (const Aggregate kind : {Aggregate::service, Aggregate::secret, Aggregate::certificate})
    for (const Object& object : view.objects(kind)) certifier_->follow({kind, object.id(), false, object.state()});
}

bool CertifierWorld::carry_out(Certifier::Step step) {
  for (const auto& [ticket, call] : step.calls) {
    if (crashes()) return false;
    AcmeAnswer answer = authority.answer(call);
    if (crashes()) return false;
    certifier_->on_answer(ticket, std::move(answer), now);
  }
  if (step.decision.empty()) return true;
  if (crashes()) return false;
  log(std::move(step.decision));
  return true;
}

void CertifierWorld::pass(std::int64_t ns) {
  const std::int64_t end_ns = now.ns + ns;
  for (int steps = 0;; ++steps) {
    CHECK(steps < 1'000'000, "the certifier does not come to rest");
    Certifier::Step step = certifier_->step(now);
    if (step.calls.empty() && step.decision.empty()) {
      if (step.wake_ns == 0 || step.wake_ns > end_ns) break;
      CHECK(step.wake_ns > now.ns, "a step that does nothing waits");
      now.ns = step.wake_ns;
    } else if (!carry_out(std::move(step))) {
      change_leader();
    }
  }
  now.ns = end_ns;
}

SiteCertificatePtr CertifierWorld::certificate(const std::string& host) const {
  const Result<Object> found = view.find(Aggregate::certificate, host);
  return found ? found->as<SiteCertificate>() : nullptr;
}

std::size_t CertifierWorld::lost_payloads() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      payloads_in(view.to_snapshot()), [&](const std::string& digest) { return !payloads_.contains(digest); }));
}

std::size_t CertifierWorld::unused_payloads() const {
  const std::vector<std::string> used = payloads_in(view.to_snapshot());
  return payloads_.size() + lost_payloads() - std::set<std::string>{used.begin(), used.end()}.size();
}

}  // namespace skein::plan
