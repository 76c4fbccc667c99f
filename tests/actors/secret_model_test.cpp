// Random commands about secrets and configs, on the real actors. A model that knows only data, and neither digests nor
// indexes, says what each container reads, how many are started, and which contents exist.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/file_versions.h"
#include "events/domain/payload_refs.h"
#include "tests/actors/secret_rig.h"

namespace skein::test {
namespace {

struct ModelSpec {
  FileContents contents;
  std::string image = "bb:1";
  std::uint64_t replicas = 2;
  bool operator==(const ModelSpec&) const = default;
};

struct ModelService {
  ModelSpec spec;
  std::optional<ModelSpec> previous;
};

class SecretModel : public SecretRig {
 public:
  explicit SecretModel(std::uint64_t seed) : SecretRig{seed}, rng_{seed} {
    for (const char* name : {"shop_a", "conf_shop_b", "external"}) {
      run(creation(name, current_[name] = fresh_data()));
      note_digest(name);
    }
    add("shop_web", {"shop_a", "conf_shop_b", "external"});
    add("shop_db", {"shop_a"});
    add("other", {"shop_a", "conf_shop_b"});
    expected_starts_ = prepared();
  }

  void step() {
    const std::string name = pick(services_);
    const std::uint64_t choice = rng_.below(10);
    if (choice < 3) deploy();
    if (choice == 3) update_alone(pick(current_));
    if (choice == 4 || choice == 5) roll_back(name);
    if (choice == 6) scale(name);
    if (choice == 7) crash(name);
    if (choice == 8) purge_old(pick(current_));
    if (choice == 9) change_leader();
    settle();
    compare();
  }

  // Commands that do not wait for each other. Their outcomes are not predicted.
  void burst() {
    std::vector<Command> commands;
    for (int i = 0; i < 6; ++i) {
      const std::uint64_t choice = rng_.below(4);
      if (choice == 0) commands.push_back(replacement(pick(current_), fresh_data(), rng_.below(2) == 0));
      if (choice == 1) commands.push_back(rollback(pick(services_)));
      if (choice == 2) commands.push_back(purge(pick(current_)));
      if (choice == 3) commands.push_back(service_update(pick(services_)));
    }
    for (const Command& command : commands) node.submit(command);
    node.actors.pass(std::chrono::milliseconds{rng_.below(4000)});
  }

  // Each container has the contents of its service's spec, and the log stores exactly what the state names.
  void expect_consistency() {
    settle();
    for (const auto& entry : services_) {
      const std::string& name = entry.first;  // a lambda uses it
      FileContents wanted;
      file_versions::each_reference(service(name)->spec(), [&](const FileReference& reference, bool /*secret*/) {
        const FilePtr its = file(reference.name());
        EXPECT_EQ(file_versions::due_since(*service(name), *its, reference), 0U);
        const Result<Payload> payload = node.log.payload(file_versions::content_of(*its, reference));
        wanted[reference.name()] = payload ? payload->data() : "destroyed";
      });
      EXPECT_EQ(seen_by(name), std::set{wanted}) << name;
    }
    Snapshot state;
    node.read([&](const View& view) { state = view.to_snapshot(); });
    const std::vector<std::string> named = payloads_in(state);
    const auto records = node.log.read(LogIndex{1}, {.records_max = 100'000, .bytes_max = 1 << 30});
    for (const RecordPtr& record : *records)
      for (const std::string& content : payloads_in(*record))
        EXPECT_EQ(is_stored(content), std::ranges::count(named, content) > 0) << "record " << record->index();
  }

 private:
  template <class Map>
  std::string pick(const Map& map) {
    return std::next(map.begin(), static_cast<std::ptrdiff_t>(rng_.below(map.size())))->first;
  }
  std::string fresh_data() { return "data " + std::to_string(++made_); }
  void note_digest(const std::string& name) { versions_[name][current_[name]] = file(name)->spec().payload(); }

  void add(const std::string& name, const std::vector<std::string>& files) {
    create_service(name, files);
    for (const std::string& each : files) services_[name].spec.contents[each] = current_[each];
  }

  void set_spec(const std::string& name, const ModelSpec& next) {
    ModelService& model = services_[name];
    if (next == model.spec) return;
    const bool restarts = next.contents != model.spec.contents || next.image != model.spec.image;
    expected_starts_ += restarts ? next.replicas : next.replicas - std::min(next.replicas, model.spec.replicas);
    model.previous = std::exchange(model.spec, next);
  }

  // New data, the current data, or what a service has. True: it is not the current data.
  bool send_data(const std::string& name, bool alone) {
    const std::uint64_t choice = rng_.below(3);
    const std::string holder = name == "external" ? "shop_web" : rng_.below(2) == 0 ? "other" : "shop_web";
    const std::string data = choice == 0   ? fresh_data()
                             : choice == 1 ? current_[name]
                                           : services_[holder].spec.contents[name];
    run(replacement(name, data, alone));
    const bool differs = std::exchange(current_[name], data) != data;
    note_digest(name);
    return differs;
  }

  ModelSpec with_current(const std::string& service_name, const std::set<std::string>& files) {
    ModelSpec next = services_[service_name].spec;
    for (auto& [name, data] : next.contents)
      if (files.contains(name)) data = current_[name];
    return next;
  }

  // In the order of the docker client: files, then each service, with the revisions that it read before.
  void deploy() {
    const std::set<std::string> files{"shop_a", "conf_shop_b"};
    std::set<std::string> changed;
    for (const std::string& name : files)
      if (send_data(name, false)) changed.insert(name);
    const std::string image = rng_.below(2) == 0 ? "bb:1" : "bb:2";
    std::vector<Command> updates;
    for (const char* name : {"shop_db", "shop_web"}) {
      updates.push_back(
          service_update(name, [&](ServiceSpec& spec) { spec.mutable_task()->mutable_container()->set_image(image); }));
      ModelSpec next = with_current(name, files);
      next.image = image;
      set_spec(name, next);
    }
    if (rng_.below(4) == 0) change_leader();
    for (const Command& update : updates) {
      node.actors.pass(std::chrono::seconds{rng_.below(15)});  // the client asks a registry
      run(update);
    }
    set_spec("other", with_current("other", changed));
  }

  void update_alone(const std::string& name) {
    send_data(name, true);
    if (rng_.below(4) == 0) change_leader();
    for (const auto& [service_name, model] : services_) set_spec(service_name, with_current(service_name, {name}));
  }

  void roll_back(const std::string& name) {
    const std::optional<ModelSpec> previous = services_[name].previous;
    const auto is_destroyed = [this](const auto& entry) { return destroyed_.contains(entry.second); };
    const bool is_possible = previous && std::ranges::none_of(previous->contents, is_destroyed);
    const Outcome outcome = node.done(rollback(name));
    EXPECT_EQ(outcome.code() == 0, is_possible) << outcome.text();
    if (previous && is_possible) set_spec(name, *previous);
  }

  void scale(const std::string& name) {
    ModelSpec next = services_[name].spec;
    next.replicas = 1 + rng_.below(3);
    run(service_update(name, [&](ServiceSpec& spec) { replicas(spec, next.replicas); }));
    set_spec(name, next);
  }

  void crash(const std::string& name) {
    node.executor.exit(containers_of(name).at(0), 1);
    ++expected_starts_;
  }

  void purge_old(const std::string& name) {
    run(purge(name));
    std::set<std::string> used{current_[name]};
    for (const auto& [service_name, model] : services_)
      if (model.spec.contents.contains(name)) used.insert(model.spec.contents.at(name));
    for (const auto& [data, digest] : versions_[name])
      if (!used.contains(data)) destroyed_.insert(data);
  }

  void change_leader() {
    node.lose_lead();
    node.regain_lead();
    node.actors.pass(std::chrono::milliseconds{500});
  }

  void compare() {
    for (const auto& [name, model] : services_) {
      EXPECT_EQ(seen_by(name), std::set{model.spec.contents}) << name;
      EXPECT_EQ(containers_of(name).size(), model.spec.replicas) << name;
    }
    EXPECT_EQ(prepared(), expected_starts_) << "each change is one roll-out";
    for (const auto& [name, digests] : versions_)
      for (const auto& [data, digest] : digests) EXPECT_EQ(is_stored(digest), !destroyed_.contains(data)) << data;
  }

  SeededRng rng_;
  std::uint64_t made_ = 0;
  FileContents current_;
  std::map<std::string, std::map<std::string, std::string>> versions_;  // by name and data: the digest
  std::set<std::string> destroyed_;                                     // data
  std::map<std::string, ModelService> services_;
  std::uint64_t expected_starts_ = 0;
};

TEST(SecretModelTest, ContainersReadWhatTheModelSays) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SecretModel model{seed};
    for (int step = 0; step < 30; ++step) {
      model.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(SecretModelTest, CommandsAtTheSameTimeLoseNoContentAndLeakNone) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SecretModel model{seed};
    if (seed % 2 == 0) model.set("secrets.keep", "off");
    for (int burst = 0; burst < 12; ++burst) model.burst();
    model.expect_consistency();
    ASSERT_FALSE(HasFailure()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace skein::test
