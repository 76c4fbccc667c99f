// The executor's steps that open it, and prepare and start containers.
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <spdlog/spdlog.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>
#include <thread>
#include <utility>

#include "actors/ports/start_failure.h"
#include "events/base/files.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/copied_root.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/executor_core.h"
#include "runtime/containers/files/inode_spread.h"
#include "runtime/containers/processes/listening.h"
#include "runtime/containers/processes/program_files.h"
#include "runtime/containers/random_hex.h"
#include "runtime/containers/standalone_limits.h"
#include "runtime/containers/standalone_spec.h"
#include "runtime/containers/system_time.h"
#include "runtime/containers/task_images.h"
#include "runtime/system/host_paths.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

// For a program that begins to open its ports: 1 ms, 2 ms ... up to the longest pause, a second in all.
constexpr int kListenPauseMsMax = 10;
constexpr int kListenLooks = 105;
constexpr int kRouteLooks = 290, kRoutePauseMs = 100;  // further ones for a task with routes: 30 s in all

// More at a time finish no sooner: they contend for the kernel's locks, and leave the one thread that makes their
// sandboxes too little processor time.
std::size_t creations_at_a_time(std::size_t workers) {
  return std::min<std::size_t>(workers, 2 * std::max(2U, std::thread::hardware_concurrency()));
}

std::string first_program(const std::vector<std::string>& candidates) {
  for (const auto& path : candidates) {
    if (::access(path.c_str(), X_OK) == 0) return path;
  }
  return {};
}

Result<void> make_dirs(const CrunExecutor::Options& options) {
  for (const auto& dir :
       {options.data_root + "/containers", options.data_root + "/volumes", options.exec_root + "/crun"}) {
    std::error_code error;
    fs::create_directories(dir, error);
    if (!error) fs::permissions(dir, fs::perms::owner_all | fs::perms::group_exec, error);
    if (error) return Refusal{Errc::fault, "cannot create " + dir + ": " + error.message()};
    spread_subfolders(dir);
  }
  return {};
}

void fill_programs(CrunExecutor::Options& options) {
  if (options.crun_path.empty()) options.crun_path = find_program("crun");
  if (options.conmon_path.empty()) options.conmon_path = find_program("conmon");
  if (!options.init_path.empty()) return;
  options.init_path = first_program({bundled_programs_folder() + "/catatonit", "/usr/libexec/docker/docker-init",
                                     "/usr/bin/docker-init", "/usr/bin/tini-static", "/usr/bin/catatonit"});
}

Crun crun_for(const CrunExecutor::Options& options, CgroupMode mode) {
  Result<SmallNamespace> small = SmallNamespace::open(
      {.cgroup_mode = mode,
       .folders = {options.data_root + "/containers", options.data_root + "/volumes", options.exec_root + "/crun"},
       .programs = {options.crun_path, options.conmon_path}});
  if (!small) spdlog::info("containers: each start copies all mounts of the node reason={:?}", small.refusal().text);
  return {options.crun_path, options.conmon_path, options.exec_root + "/crun", mode,
          small ? std::optional{*std::move(small)} : std::nullopt};
}

// A namespace's name is a mount, which the mount namespace that crun runs in may not have seen; a descriptor works
// there.
Result<UniqueFd> open_netns(const std::string& path) {
  if (path.empty()) return UniqueFd{};
  UniqueFd fd{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!fd) return Refusal{Errc::fault, "cannot open network namespace " + path + ": " + ::strerror(errno)};
  return fd;
}

std::string pull_subject(const AssignedTask& task) {
  return fmt::format("pull {:?} {}", task.spec().container().image(), task.spec().force_update());
}

// Tasks share a pull only if they have the same credentials.
std::string pull_key(const PrepareRequest& request) {
  const ContainerSpec& spec = request.task->spec().container();
  return fmt::format("{:?} {:?} {:?} {}", spec.image(), spec.pin().reference(), spec.pin().image().digest(),
                     request.registry_auth);
}

BundleSettings bundle_settings(const CrunExecutor::Options& options) {
#if defined(__x86_64__)
  const char* architecture = "x86_64";
#elif defined(__aarch64__)
  const char* architecture = "aarch64";
#else
  const char* architecture = "unknown";
#endif
  return {{{}, options.node_hostname, architecture, "linux"}, options.defaults, options.init_path};
}

}  // namespace

Result<std::unique_ptr<CrunExecutor::Core>> CrunExecutor::Core::open(Options options) {
  CHECK(options.images != nullptr && options.claims != nullptr);
  fill_programs(options);
  if (options.crun_path.empty()) return Refusal{Errc::fault, "crun is not on PATH: install package crun"};
  if (options.conmon_path.empty()) return Refusal{Errc::fault, "conmon is not on PATH: install package conmon"};
  if (auto made = make_dirs(options); !made) return made.refusal();
  if (!options.attempts) options.attempts = std::make_shared<Attempts>();
  Result<StoredContainers> stored = read_stored_containers(options.data_root, *options.attempts);
  if (!stored) return stored.refusal();
  if (auto own = check_none_runs_elsewhere(options.data_root, stored->containers); !own) return own.refusal();
  const auto cgroups = Cgroups::detect(options.cgroup_parent);
  if (!cgroups) return cgroups.refusal();
  if (auto ready = cgroups->prepare_parent(); !ready) return ready.refusal();
  if (cgroups->mode() == CgroupMode::hybrid)
    if (auto shared = share_folder(options.data_root + "/containers"); !shared) return shared.refusal();
  auto core = std::make_unique<Core>(std::move(options), *cgroups);
  core->load(*std::move(stored));
  core->maintain_files();
  return core;
}

CrunExecutor::Core::Core(Options options, Cgroups cgroups)
    : options_{std::move(options)},
      cgroups_{std::move(cgroups)},
      volumes_{options_.data_root + "/volumes", *options_.claims, options_.plugins},
      crun_{crun_for(options_, cgroups_.mode())},
      builder_{bundle_settings(options_), *options_.images, cgroups_, volumes_, crun_},
      workers_{options_.workers, WorkPool::Stalls::replaced},
      creations_{creations_at_a_time(options_.workers), WorkPool::Stalls::replaced},
      pulls_{options_.pullers},
      lanes_{workers_},
      checks_{crun_, watcher_},
      live_{table_, cgroups_, crun_, watcher_, volumes_},
      forwarders_{table_, options_.node_hostname, *options_.attempts} {
  prepares_.set_shared(std::make_shared<Prepares>());
}

CrunExecutor::Core::~Core() {
  volumes_.drivers().stop();
  pulls_.cancel_all();
  lanes_.wait_until_idle();
  checks_.close();
  port_checks_.close();
  watcher_.close();  // from here on nothing posts
  lanes_.wait_until_idle();
  pulls_.close();
  creations_.close();
  workers_.close();
  for (const Container& container : table_.all())
    answer_stops(container, Refusal{Errc::unavailable, "the node is shutting down; the container keeps running"});
}

void CrunExecutor::Core::begin(Order order) {
  const auto task = order.request.task->id();
  edit_task(order.request, [&](AssignedTask& whole) {
    LogDriver& log = *whole.mutable_spec()->mutable_log_driver();
    log = with_size_limit(with_defaults(std::move(log), options_.defaults.log));
    if (!is_adopted_from_other_architecture(whole.spec().container())) return;
    ContainerSpec& container = *whole.mutable_spec()->mutable_container();
    container.set_image(container.pin().reference());
    container.clear_pin();
  });
  lanes_.post(task, [this, order = std::move(order)](Turn turn) {
    WorkPool& pool = pool_to_create(order.request);
    if (pool.is_current()) return prepare_now(order, std::move(turn));
    pool.post([this, order, turn = std::move(turn)] { prepare_now(order, turn); });
  });
}

// Tasks come in hundreds, and have a queue of their own so that other steps do not wait behind them. It is not for
// those with mounts, which may wait for storage instead of a processor.
WorkPool& CrunExecutor::Core::pool_to_create(const PrepareRequest& request) {
  return request.standalone || !request.task->spec().container().mounts().empty() ? workers_ : creations_;
}

void CrunExecutor::Core::prepare(PrepareRequest request, Done done) {
  begin({std::move(request), std::move(done), prepares_.get()});
}

void CrunExecutor::Core::lay_out(PrepareRequest request, Done done) {
  begin({std::move(request), std::move(done), nullptr});
}

void CrunExecutor::Core::cancel_prepares() {
  const auto cancelled = prepares_.get();
  prepares_.set_shared(std::make_shared<Prepares>());
  cancelled->gate.close();
}

void CrunExecutor::Core::set_image_fallback(ImageFallback fetch) {
  if (!fetch) return image_fallback_.set({});
  image_fallback_.set([fetch = std::move(fetch)](const std::string& reference, const std::stop_token& stop,
                                                 Result<void>& fetched) { fetched = fetch(reference, stop); });
}

void CrunExecutor::Core::set_image_source(ImageSource get) {
  if (!get) return image_source_.set({});
  image_source_.set([get = std::move(get)](const std::string& reference, const std::function<Result<void>()>& pull,
                                           const std::stop_token& stop,
                                           std::optional<Result<void>>& got) { got = get(reference, pull, stop); });
}

Result<void> CrunExecutor::Core::admit(const AssignedTask& task) const {
  if (task.service_id().empty()) return {};
  return attempts().admit(start_subject(task, {}), "service " + task.service_name(), "starting its tasks");
}

void CrunExecutor::Core::prepare_now(const Order& order, Turn turn) {
  if (const auto there = table_.get(order.request.task->id())) {
    resume_postponed(order.request, *there);
    return order.done(with_image(there->info(), there->record, *options_.images));
  }
  const ContainerSpec& spec = order.request.task->spec().container();
  const auto image = options_.images->find(spec.image());
  if (image && (order.request.standalone || !may_have_moved(spec, *image))) {
    attempts().forget(pull_subject(*order.request.task));
    return order.done(make(order, image->id));
  }
  if (order.request.standalone) return order.done(image.refusal());  // only its client decides on a pull
  pull_then_make(order, std::move(turn));
}

// From its registry, or else from another node. Refused: the registry's reason, that it wants a login, for example.
Result<void> CrunExecutor::Core::pull(const PrepareRequest& request, const std::stop_token& stop) {
  const auto& reference = request.task->spec().container().image();
  auto credentials = parse_registry_auth(request.registry_auth);
  if (!credentials) return credentials.refusal();
  const auto attempt = attempts().begin(pull_subject(*request.task), "pull");
  const auto from_registry = [&] {
    return pull_task_image(request.task->spec().container(), *credentials, *options_.images, stop);
  };
  std::optional<Result<void>> got;
  image_source_(reference, from_registry, stop, got);
  const Result<void> pulled = got ? *got : from_registry();
  if (pulled) return {};
  Result<void> fetched = pulled.refusal();
  if (!stop.stop_requested()) image_fallback_(reference, stop, fetched);
  if (fetched) return {};
  if (stop.stop_requested()) {
    spdlog::info("containers: pull cancelled, no task waits for it image={:?}", reference);
    return fetched;
  }
  spdlog::error("containers: cannot pull image image={:?} error={:?} other_nodes={:?}", reference,
                pulled.refusal().text, fetched.refusal().text);
  if (fetched.refusal().code != Errc::failed_precondition) return pulled.refusal();
  return Refusal{pulled.refusal().code, pulled.refusal().text + "; " + fetched.refusal().text};
}

void CrunExecutor::Core::pull_then_make(const Order& order, Turn turn) {
  const AssignedTask& task = *order.request.task;
  if (auto may = attempts().admit(pull_subject(task), "image " + task.spec().container().image(), "pulling it"); !may)
    return order.done(may.refusal());
  pulls_.join(
      task.id(), pull_key(order.request),
      [this, request = order.request](const std::stop_token& stop) { return pull(request, stop); },
      [this, order, turn = std::move(turn)](const TaskPulls::Outcome& pulled) {
        pool_to_create(order.request).post([this, order, turn, pulled] { order.done(make_pulled(order, pulled)); });
      });
}

// An image that is stored is used even if the pull has failed.
Result<ContainerInfo> CrunExecutor::Core::make_pulled(const Order& order, const TaskPulls::Outcome& pulled) {
  const ContainerSpec& spec = order.request.task->spec().container();
  const std::string& reference = name_of_image(spec);
  if (!pulled) return Refusal{Errc::unavailable, "the task was stopped while it waited for image " + reference};
  const auto image = find_task_image(spec, *options_.images);
  if (image) return make(order, image->id);
  if (image.refusal().code == Errc::fault) return image.refusal();  // it is here, but set aside
  return Refusal{Errc::not_found, "No such image: " + reference + (*pulled ? "" : ": " + pulled->refusal().text)};
}

Result<ContainerInfo> CrunExecutor::Core::make(const Order& order, const std::string& image_id) {
  const PrepareRequest& request = order.request;
  if (request.standalone)
    if (auto there = caught([&] { return check_processors(*request.standalone); }); !there) return there.refusal();
  if (auto may = admit(*request.task); !may) return may.refusal();
  const Gate::Pass pass = order.prepares ? order.prepares->gate.enter() : nullptr;
  if (order.prepares && !pass)
    return Refusal{Errc::unavailable, "this node has left the swarm of task " + request.task->id()};
  Container container;
  container.record.id = request.container_id.empty() ? random_hex(64) : request.container_id;
  container.record.created = system_time();
  container.dir = containers_dir() + "/" + container.record.id;
  options_.claims->use({NodeResource::Kind::image, image_id}, container.record.id);
  const auto image = options_.images->find(image_id);
  if (!image || ::mkdir(container.dir.c_str(), 0700) != 0) {
    const std::string error = ::strerror(errno);
    options_.claims->release(container.record.id);
    if (!image)
      return Refusal{Errc::not_found, "No such image: " + request.task->spec().container().image(),
                     Detail::no_such_image};
    return Refusal{Errc::fault, "cannot create " + container.dir + ": " + error};
  }
  auto made = make_in_place(request, *image, container, !request.standalone);
  if (!made) take_down(container);
  return made && !request.standalone ? with_image(*std::move(made), container.record, *options_.images) : made;
}

Result<ContainerInfo> CrunExecutor::Core::make_in_place(const PrepareRequest& request, const Image& image,
                                                        Container& container, bool with_processes) {
  if (with_processes) cgroup_lock_.prime();
  auto attempt = attempts().begin(start_subject(*request.task, container.record.id), "create");
  Result<ContainerInfo> made = caught([&] { return build_in_place(request, image, container, with_processes); });
  attempt.reset();
  if (!made || !container.has_processes()) release_volumes(container);
  return made;
}

Result<ContainerInfo> CrunExecutor::Core::build_in_place(const PrepareRequest& request, const Image& image,
                                                         Container& container, bool with_processes) {
  const auto netns = open_netns(request.netns_path);
  if (!netns) return netns.refusal();
  if (*netns) container.netns_for_crun = path_of_descriptor(netns->get());
  const bool is_new_task = !request.standalone && container.record.mounts.empty();
  if (auto made = builder_.make(request, image, container); !made) return made.refusal();
  if (is_new_task && container.start_error.empty() && has_other_driver(container.record.mounts))
    postpone_processes(request, container);
  if (request.task->spec().container().dir().empty() && image.config.working_dir.empty())
    container.record.working_dir.clear();  // as Docker shows it; the process runs in /
  container.record.shm_bytes = options_.defaults.shm_bytes;
  container.record.default_ulimits = options_.defaults.ulimits;
  if (with_processes && container.start_error.empty()) create(container);
  container.set_phase(with_processes ? Phase::created : Phase::ended);
  if (auto saved = table_.put(container); !saved) {
    crun_.remove(container.record.id);
    return saved.refusal();
  }
  if (container.has_processes()) watch(container);
  return container.info();
}

Result<std::string> CrunExecutor::Core::open_output(const Container& container) {
  if (!container.log.spooled) return container.record.log_path;
  if (auto opened = open_spool(spooled_log_of(container)); !opened) return opened.refusal();
  return container.dir + "/" + kSpoolName;
}

void CrunExecutor::Core::create(Container& container) {
  const Result<std::string> output = open_output(container);
  if (!output) {
    container.start_error = output.refusal().text;
    return;
  }
  const auto& spec = container.record.task->spec().container();
  const auto& argv = container.record.argv;
  const auto created =
      crun_.create({.id = container.record.id,
                    .bundle = container.dir,
                    .log_path = *output,
                    .log_size_max = container.log.monitor_bound(),
                    .tty = spec.tty(),
                    .in = spec.open_stdin(),
                    .in_once = container.record.standalone && container.record.standalone->stdin_once && !spec.tty(),
                    .program = argv.front(),
                    .seccomp_key = std::exchange(container.seccomp_key, {}),
                    .sources = std::exchange(container.bind_sources, {})});
  if (!created) {
    container.start_error = created.refusal().text;
    crun_.remove(container.record.id);
    close_output(container);
    return;
  }
  container.init = created->init;
  container.monitor = created->monitor;
}

void CrunExecutor::Core::start(const std::string& task, Done done) {
  lanes_.post(task, [this, task, done = std::move(done)](const Turn&) {
    Result<ContainerInfo> started = caught([&] { return start_now(task); });
    const auto container = started ? table_.get(task) : std::nullopt;
    if (!container || is_standalone(container->record)) return done(std::move(started));
    const std::shared_ptr<const ImageConfig>& image = container->record.image_config;
    const std::vector<std::string> exposed = image ? image->exposed_ports : std::vector<std::string>{};
    const AssignedTask& assigned = *container->record.task;
    Started waiting{std::move(*started), container->init, route_ports_of(assigned)};
    waiting.has_routes = !waiting.ports.empty();
    if (!waiting.has_routes) waiting.ports = ports_of(assigned, exposed);
    answer_when_listening(std::move(waiting), done);
  });
}

// Connections are led to a task of a service from this answer on, so its program gets a moment to open its ports. It
// may never open any, or have ended already.
void CrunExecutor::Core::answer_when_listening(Started started, Done done) {
  const bool is_closed =
      !started.ports.empty() && started.init.alive() && !listens_on_any(started.init.pid, started.ports);
  const bool waits = is_closed && started.looks < kListenLooks + (started.has_routes ? kRouteLooks : 0);
  if (is_closed && !waits && started.has_routes)
    spdlog::warn("routes: a task does not listen on the port of its route pid={} port={}", started.init.pid,
                 *started.ports.begin());
  if (!waits) return done(std::move(started.info));
  const std::int64_t delay_ms =
      ++started.looks > kListenLooks ? kRoutePauseMs : std::min(started.looks, kListenPauseMsMax);
  port_checks_.post_after(
      std::chrono::milliseconds{delay_ms},
      [this, started = std::move(started), done = std::move(done)] { answer_when_listening(started, done); });
}

Result<ContainerInfo> CrunExecutor::Core::start_now(const std::string& task) {
  auto container = table_.get(task);
  if (!container) return Refusal{Errc::not_found, "No such container: task " + task + " has not been prepared"};
  if (!container->record.error.empty()) return Refusal{Errc::failed_precondition, container->record.error};
  if (container->phase != Phase::created) return container->info();
  const bool is_by_user = is_standalone(container->record) && !container->record.is_partial;
  if (!container->record.set_aside.empty() && !is_by_user) return Refusal{Errc::conflict, container->record.set_aside};
  if (!std::exchange(container->record.set_aside, {}).empty())
    attempts().forget(container_subject(container->record.id));
  if (auto may = admit(*container->record.task); !may) return may.refusal();
  if (container->postponed) container = with_postponed_processes(*std::move(container));
  auto attempt = attempts().begin(start_subject(*container->record.task, container->record.id), "start");
  std::promise<void> starting;  // its destructor makes the future ready
  container->starting = starting.get_future();
  table_.put_loaded(*container);
  auto why = container->start_error;
  const WallTime before_start = system_time();  // clients read the output of this run by `logs --since StartedAt`
  if (why.empty()) {
    // Not earlier, because each new file in the container's folder wakes the copier.
    if (container->log.spooled) copier_.follow(spooled_log_of(*container));
    if (const auto started = crun_.start(container->record.id, container->dir, container->init); !started)
      why = started.refusal().text;
  }
  auto& record = container->record;
  record.restart.waiting = false;
  if (!why.empty()) {
    record.error = "starting container failed: " + why;
    record.exit_code = exit_code_of_failed_start(why);
    record.finished = system_time();
    container->set_phase(Phase::ended);
    erase_task_files(container->dir);
    (void)table_.put(*container);
    live_.kill(*container);
    attempt.reset();
    release_volumes(*container);
    return Refusal{Errc::failed_precondition, record.error};
  }
  container->set_phase(Phase::running);
  record.started = before_start;
  if (auto saved = table_.put(*container); !saved)
    spdlog::error("containers: record not saved error={:?}", saved.refusal().text);
  forwarders_.begin(*container);
  return container->info();
}

}  // namespace skein
