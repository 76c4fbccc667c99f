#include "runtime/node/daemon.h"

#include <signal.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <nlohmann/json.hpp>

#include "actors/node_actors.h"
#include "events/base/files.h"
#include "netmesh/kernel/kernel_plane.h"
#include "netmesh/kernel/kernel_tunnel.h"
#include "runtime/access/access_guard.h"
#include "runtime/access/authorization_plugins.h"
#include "runtime/access/listener_guard.h"
#include "runtime/api/api_context.h"
#include "runtime/api/engine_api.h"
#include "runtime/attempts/attempts.h"
#include "runtime/build/unfinished_steps.h"
#include "runtime/console/local_console.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/networks/host_programs.h"
#include "runtime/containers/networks/node_plane.h"
#include "runtime/containers/networks/own_networks.h"
#include "runtime/containers/standalone/standalone_host.h"
#include "runtime/containers/standalone/standalone_sandboxes.h"
#include "runtime/containers/task_sandboxes.h"
#include "runtime/control/control_server.h"
#include "runtime/control/control_tunnel.h"
#include "runtime/entry/node_entry.h"
#include "runtime/event_stream/stream_api.h"
#include "runtime/http/passed_sockets.h"
#include "runtime/http/server.h"
#include "runtime/http/tls_context.h"
#include "runtime/images/image_store.h"
#include "runtime/node/api_sockets.h"
#include "runtime/node/config/container_settings.h"
#include "runtime/node/config/reloadable.h"
#include "runtime/node/config/request_budget.h"
#include "runtime/node/daemon_files.h"
#include "runtime/node/daemon_log.h"
#include "runtime/node/daemon_networks.h"
#include "runtime/node/daemon_signals.h"
#include "runtime/node/host_facts.h"
#include "runtime/node/last_changes.h"
#include "runtime/node/manager_calls.h"
#include "runtime/node/metrics.h"
#include "runtime/node/node_catalog.h"
#include "runtime/node/operations.h"
#include "runtime/node/process_memory.h"
#include "runtime/node/reader_port.h"
#include "runtime/node/root_lock.h"
#include "runtime/node/tunnel_key.h"
#include "runtime/node/usage/node_usage.h"
#include "runtime/node/usage/usage_sampler.h"
#include "runtime/swarm/node_file.h"
#include "runtime/swarm/swarm_node.h"
#include "runtime/system/http/http_fetch.h"
#include "runtime/system/service_manager.h"
#include "runtime/system/system_ports.h"
#include "runtime/volumes/node_volume_store.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kPluginStart{30};  // as long as dockerd waits for a plugin that starts at the same time

// Components, in the order in which they start. They are destroyed in reverse.
class Daemon {
 public:
  Daemon(const DaemonConfig& config, const ServiceManager& manager)
      : config_{config}, passed_{PassedSockets::take()}, manager_{manager} {}
  Result<void> start();
  void reload(const ReadConfig& read);
  void follow_host();
  std::string announce_shutdown();
  void stop();

 private:
  Result<void> open_components();
  Result<void> open_executor(const HostFacts& facts);
  Result<void> open_networks(const std::string& id);
  void start_mesh(const std::string& id);
  Result<void> open_catalog(const HostFacts& facts);
  Result<void> take_access_settings(const DaemonConfig& config);
  SwarmParts swarm_parts();
  Result<void> open_plugins();
  Result<void> open_sockets();
  Result<void> open_control();
  Result<void> serve_readers();

  const DaemonConfig& config_;
  PassedSockets passed_;
  const ServiceManager& manager_;
  SystemClock clock_;
  SystemRng rng_;
  std::shared_ptr<Attempts> attempts_;
  std::unique_ptr<entry::RequestLog> requests_;
  std::unique_ptr<entry::NodeEntry> entry_;  // outlives the actors
  std::unique_ptr<NodeActors> actors_;
  std::unique_ptr<ImageStore> images_;
  std::unique_ptr<CrunExecutor> executor_;
  std::unique_ptr<KernelPlane> plane_;
  std::unique_ptr<NodeNetworks> networks_;
  std::unique_ptr<NodePlane> node_plane_;
  KernelTunnel tunnel_{tunnel_key_path(config_), run_host_program};
  std::shared_ptr<void> running_mesh_;  // stops the mesh actor before its plane is destroyed
  std::unique_ptr<OwnNetworks> own_networks_;
  std::unique_ptr<NodeCatalog> catalog_;
  std::shared_ptr<void> catalog_subscription_;
  std::unique_ptr<AccessLog> access_log_;
  std::unique_ptr<AccessGuard> guard_;
  std::unique_ptr<ListenerGuard> listener_guard_;
  std::unique_ptr<AuthorizationPlugins> plugins_;
  std::unique_ptr<CurrentFacts> facts_;
  ManagerCalls manager_calls_;
  std::unique_ptr<UsageSampler> sampler_;
  std::unique_ptr<SwarmNode> node_;
  std::unique_ptr<StandaloneHost> standalone_;
  std::unique_ptr<EngineApi> api_;
  std::atomic<NodeNotices*> notices_{nullptr};  // of `api_`, which is created after `node_` has started
  std::unique_ptr<StreamApi> stream_api_;
  std::shared_ptr<TlsContext> tls_;  // null: TCP sockets have none
  ControlTunnel control_tunnel_;
  std::unique_ptr<HttpServer> server_;
  std::unique_ptr<ControlServer> control_;
  std::unique_ptr<Console> console_;
  std::unique_ptr<LocalConsole> local_console_;
  ReaderPort metrics_port_, console_port_, catalog_port_;
  catalog::Catalog* served_catalog_ = nullptr;  // catalog_'s
};

Result<void> Daemon::open_executor(const HostFacts& facts) {
  Result<ContainerDefaults> defaults = container_defaults(config_);
  if (!defaults) return defaults.refusal();
  CrunExecutor::Options containers;
  containers.data_root = config_.data_root;
  containers.exec_root = config_.exec_root;
  containers.cgroup_parent = config_.cgroup_parent;
  containers.images = images_.get();
  containers.claims = &actors_->engine();
  containers.attempts = attempts_;
  containers.node_hostname = facts.hostname;
  containers.defaults = std::move(*defaults);
  containers.plugins = plugin_folders(config_.plugin_dir);
  containers.init_path = config_.init_path;
  containers.failure_lines = config_.failure_lines;
  Result<std::unique_ptr<CrunExecutor>> executor = CrunExecutor::open(std::move(containers));
  if (!executor) return executor.refusal();
  executor_ = std::move(*executor);
  return {};
}

// REQUIRES recovered containers.
Result<void> Daemon::open_networks(const std::string& id) {
  Result<DaemonNetworks> opened = open_daemon_networks(config_, id, executor_->directory(), clock_);
  if (!opened) return opened.refusal();
  plane_ = std::move(opened->plane);
  networks_ = std::move(opened->networks);
  return {};
}

void Daemon::start_mesh(const std::string& id) {
  const ContainerDirectory& containers = executor_->directory();
  node_plane_ = std::make_unique<NodePlane>(*plane_, *networks_);
  const auto member = read_node_file(config_.data_root + "/swarm/node.json");  // SwarmNode reports a refusal
  actors_->start_mesh({node_plane_.get(), standalone_sandboxes(containers), task_sandboxes(containers),
                       [&containers] { return attached_containers(containers); },
                       member && *member ? (*member)->node_id : "", &tunnel_});
  running_mesh_ = {actors_.get(), [](NodeActors* actors) { actors->stop_mesh(); }};
  own_networks_ = std::make_unique<OwnNetworks>(id, *networks_, *node_plane_, *actors_);
}

// REQUIRES recovered containers.
Result<void> Daemon::open_catalog(const HostFacts& facts) {
  Result<ReaderPort> port = open_reader_port(config_, AccessToken::CATALOG);
  if (!port) return port.refusal();
  catalog_port_ = *std::move(port);
  Result<std::unique_ptr<catalog::Catalog>> served =
      serve_catalog(config_, catalog_port_.is_remote ? -1 : catalog_port_.fd);
  if (!served) return served.refusal();
  served_catalog_ = served->get();
  catalog_ = std::make_unique<NodeCatalog>(
      NodeCatalog::Parts{executor_->directory(), [id = facts.id, name = facts.hostname] { return lone_node(id, name); },
                         std::move(*served)});
  return {};
}

SwarmParts Daemon::swarm_parts() {
  const HeadSettings heads{std::chrono::seconds{config_.head_interval_s}, config_.head_file, config_.head_urls,
                           config_.witness_keys};
  return {{config_.data_root, config_.advertise_addr, std::chrono::seconds{config_.restart_grace_s}, heads,
           config_.dns_programs},
          [this] {
            HostFacts facts = facts_->get();
            facts.volume_drivers = executor_->volumes().drivers().active_names();
            if (check_can_keep_volumes()) facts.volume_drivers.emplace_back(kBuiltInVolumeDriver);
            std::ranges::sort(facts.volume_drivers);
            return facts;
          },
          describe_node,
          *executor_,
          *images_,
          *actors_,
          clock_,
          [] { return std::make_unique<SystemRng>(); },
          end_for_unusable_log,
          catalog_.get(),
          access_log_.get(),
          [this](const std::string& from, NodeAccess access) {
            access_log_->note_unauthenticated(from, std::move(access));
          },
          entry_.get(),
          [this](const wire::Connect& who) { return manager_calls_.connect(who); }};
}

// What is refused leaves rules and plugins as they are.
Result<void> Daemon::take_access_settings(const DaemonConfig& config) {
  Result<AccessRules> rules = AccessRules{};
  if (!config.access_rules.empty()) rules = AccessRules::read(config.access_rules, rule_words());
  if (!rules) return rules.refusal();
  if (plugins_)
    if (Result<void> loaded = plugins_->load(config.authorization_plugins, {}); !loaded) return loaded;
  guard_->set_rules(*std::move(rules));
  access_log_->set_level(access_level(config.log_access));
  manager_calls_.allow(config.remote_calls == "on");
  return {};
}

Result<void> Daemon::open_components() {
  Result<std::string> id = engine_id(config_.data_root, rng_);
  if (!id) return id.refusal();
  discard_path(config_.data_root + "/build");  // of builds that an earlier life did not finish
  HostFacts facts = read_host_facts(config_, *id);
  images::set_proxies({config_.http_proxy, config_.https_proxy, config_.no_proxy});
  attempts_ = std::make_shared<Attempts>(config_.exec_root + "/attempts");
  Result<std::unique_ptr<ImageStore>> images = ImageStore::open({.root = config_.data_root + "/image",
                                                                 .registries = registry_settings(config_),
                                                                 .certificates_root = config_.registry_certs,
                                                                 .attempts = attempts_});
  if (!images) return images.refusal();
  images_ = std::move(*images);
  requests_ = std::make_unique<entry::RequestLog>(config_.data_root + "/requests", *request_budget(config_), clock_);
  entry_ = std::make_unique<entry::NodeEntry>(config_.exec_root, *requests_);
  actors_ = std::make_unique<NodeActors>();
  if (Result<void> opened = open_executor(facts); !opened) return opened;
  facts.cgroups = read_cgroup_support(config_.cgroup_parent);  // REQUIRES the parent, which the executor has made
  const std::string& namespaces = config_.cgroup_namespaces;
  facts.private_cgroups = namespaces.empty() ? facts.cgroups.unified : namespaces == "private";
  Result<std::vector<FoundContainer>> found = executor_->recover();
  if (!found) return found.refusal();
  if (Result<void> opened = open_networks(*id); !opened) return opened;
  const std::string& gateway = config_.host_gateway;
  executor_->gateways_are(gateway_of_tasks(config_, *plane_),
                          gateway.empty() ? networks_->default_bridge().ipam(0).gateway() : gateway);
  start_mesh(*id);
  facts.labels.push_back(std::string{"skein.balancer="} + plane_->balancer());  // for `info`, and for constraints
  if (Result<void> opened = open_catalog(facts); !opened) return opened;
  access_log_ = std::make_unique<AccessLog>(clock_);
  guard_ = std::make_unique<AccessGuard>(*access_log_, &executor_->volumes());
  listener_guard_ = std::make_unique<ListenerGuard>(*access_log_, config_.group);
  if (Result<void> taken = take_access_settings(config_); !taken) return taken;
  facts_ = std::make_unique<CurrentFacts>(config_, std::move(facts));
  sampler_ = std::make_unique<UsageSampler>(executor_->directory(), executor_->live(), clock_, config_.data_root);
  SwarmParts parts = swarm_parts();
  parts.claims = &actors_->engine();
  parts.on_output_erased = [this](const std::string& service_id) {
    if (NodeNotices* const notices = notices_) notices->erase_values(service_id);
  };
  parts.tunnel_key = [this] { return place_tunnel_key(config_); };
  parts.usage = std::bind_front(ask_node_usage, std::ref(*sampler_), std::ref(*requests_));
  Result<std::unique_ptr<SwarmNode>> node = SwarmNode::open(std::move(parts), std::move(*found));
  if (!node) return node.refusal();
  node_ = std::move(*node);
  standalone_ = std::make_unique<StandaloneHost>(*executor_, *actors_, *networks_);
  build::remove_unfinished_steps(executor_->directory(), *standalone_);
  return {};
}

// REQUIRES that containers run: a plugin may be in one of them.
Result<void> Daemon::open_plugins() {
  AuthorizationPlugins::Options options{[this](const Request& request, const Refusal& why) {
    Request routed = request;
    guard_->denied(api_->context(), api_->router().operation_of(routed), routed, why);
  }};
  options.folders = plugin_folders(config_.plugin_dir);
  plugins_ = std::make_unique<AuthorizationPlugins>(std::move(options));
  return plugins_->load(config_.authorization_plugins, kPluginStart);
}

Result<void> Daemon::open_sockets() {
  api_ = std::make_unique<EngineApi>(EngineApi::Options{
      *images_, executor_->directory(), executor_->live(), executor_->volumes(), *standalone_, actors_->engine(),
      *own_networks_, *node_, [this] { return node_->gateway(); }, clock_, rng_, guard_->checks()});
  catalog_subscription_ = executor_->directory().subscribe(
      [this](const ContainerRecord* before, const ContainerRecord* after) { catalog_->changed(before, after); });
  catalog_->read_containers();
  notices_ = &api_->context().notices;
  stream_api_ = std::make_unique<StreamApi>(StreamApi::Options{[this] { return node_->gateway(); }, clock_});
  console_ = std::make_unique<Console>(Console::Options{
      [this] { return node_->gateway(); }, [this] { return node_->audit(); }, api_->answer(), api_->context()});
  local_console_ =
      std::make_unique<LocalConsole>(*console_, std::bind_front(&ListenerGuard::for_own_login, listener_guard_.get()));
  stream_api_->add_to(api_->router());
  local_console_->add_to(api_->router());
  control_tunnel_.add_to(api_->router());
  api_->router().guard_with(guard_->for_routes(api_->context()));
  console_->guard_with(guard_->for_routes(api_->context()));
  HttpServer::Options options = listener_guard_->for_operators(plugins_->around(api_->answer()));
  options.rules.lasts = asks_to_follow;
  options.rules.headers = api_->headers();
  server_ = std::make_unique<HttpServer>(std::move(options));
  manager_calls_.serve_by(server_.get());
  Result<std::shared_ptr<TlsContext>> tls = open_tls(config_);
  if (!tls) return tls.refusal();
  tls_ = std::move(*tls);
  Result<std::vector<ApiSocket>> sockets = open_api_sockets(config_, passed_, tls_);
  if (!sockets) return sockets.refusal();
  for (const ApiSocket& each : *sockets) {
    server_->accept_on(each.fd, each.tls);
    spdlog::info("API listen on {}{}", each.host, each.tls ? " with TLS" : "");
  }
  return {};
}

Result<void> Daemon::open_control() {
  Result<std::string> path = unix_path(config_.control);
  if (!path) return path.refusal();
  Result<std::unique_ptr<ControlServer>> control =
      ControlServer::start({*path, [this] { return node_->gateway(); }, *node_, *own_networks_, executor_->directory(),
                            *server_, rng_, [this] { return node_->audit(); },
                            without_way_around_plugins(guard_->checks(), [this] { return plugins_->has_any(); }),
                            [this](const Caller& caller, const Command& command, const Outcome& outcome) {
                              guard_->answered(caller, command, outcome);
                            },
                            [this](const std::string& reference, const std::string& auth) -> Result<void> {
                              const Result<RegistryCredentials> credentials = parse_registry_auth(auth);
                              if (!credentials) return credentials.refusal();
                              const Result<Distribution> found = images_->distribution({reference, "", *credentials});
                              return found ? Result<void>{} : found.refusal();
                            },
                            config_.group, images_.get()});
  if (!control) return control.refusal();
  control_ = std::move(*control);
  control_tunnel_.open([this](int fd, const Peer& peer) { control_->serve_calls(fd, peer); });
  spdlog::info("control: listening socket={:?}", config_.control);
  return {};
}

Result<void> Daemon::serve_readers() {
  Result<ReaderPort> metrics = open_reader_port(config_, AccessToken::METRICS);
  if (!metrics) return metrics.refusal();
  metrics_port_ = *std::move(metrics);
  metrics_port_.serve(*listener_guard_, [this](Request& request) {
    return answer_metrics(request, node_->gateway().get(), *sampler_, *requests_);
  });
  Result<ReaderPort> console = open_reader_port(config_, AccessToken::CONSOLE);
  if (!console) return console.refusal();
  console_port_ = *std::move(console);
  console_port_.serve(*listener_guard_, console_->answer());
  if (catalog_port_.is_remote) catalog_port_.serve(*listener_guard_, served_catalog_->answer());
  return {};
}

Result<void> Daemon::start() {
  if (Result<void> ok = write_pidfile(config_.pidfile); !ok) return ok;
  if (Result<void> ok = open_components(); !ok) return ok;
  if (Result<void> ok = open_plugins(); !ok) return ok;
  if (Result<void> ok = open_sockets(); !ok) return ok;
  if (Result<void> ok = open_control(); !ok) return ok;
  if (Result<void> ok = serve_readers(); !ok) return ok;
  unmap_unused_code();
  spdlog::info("Daemon has completed initialization");
  manager_.ready();
  return {};
}

// Whatever is wrong with the file, the daemon goes on as before.
void Daemon::reload(const ReadConfig& read) {
  manager_.reloading();
  spdlog::info("Got signal to reload configuration, reloading from: {}", config_.config_file);
  const Result<DaemonConfig> now = read();
  if (const Result<void> taken = now ? take_access_settings(*now) : now.refusal(); taken) {
    set_log_level(*now);
    images_->set_registries(registry_settings(*now));
    facts_->set_settings(*now);
    const auto attributes = reload_attributes(*now);
    api_->tell_reload(attributes);
    spdlog::info("Reloaded configuration: {}", nlohmann::json(attributes).dump());
  } else {
    spdlog::error("config: not reloaded, nothing changes error={:?}", taken.refusal().text);
  }
  for (const std::shared_ptr<TlsContext>& tls : {tls_, metrics_port_.tls, console_port_.tls, catalog_port_.tls})
    if (const Result<void> renewed = tls ? tls->reload() : Result<void>{}; !renewed)
      spdlog::error("config: certificates not reloaded, the former ones stay error={:?}", renewed.refusal().text);
  manager_.ready();
}

// Others change the machine's addresses and firewall rules while the daemon runs.
void Daemon::follow_host() {
  node_->follow_address();
  if (plane_->is_sweep_due()) actors_->apply_networks_soon();
}

std::string Daemon::announce_shutdown() {
  spdlog::info("daemon: shutting down, containers will be stopped");
  const std::shared_ptr<const Credentials> own = node_->announce_shutdown();
  return own ? packed_identity(*own) : "";
}

void Daemon::stop() {
  if (attempts_) attempts_->stop();
  manager_.stopping();
  if (executor_) executor_->volumes().drivers().stop();  // the steps below wait for calls that need a plugin
  if (executor_) executor_->suspend();
  if (images_) images_->stop_transfers();
  if (node_) node_->stop();  // first: calls that wait for the cluster are answered
  if (control_) control_->stop();
  metrics_port_.stop();
  if (sampler_) sampler_->stop();
  if (requests_) requests_->end_answers();
  console_port_.stop();
  if (served_catalog_ != nullptr) served_catalog_->end_answers();
  catalog_port_.stop();
  if (plugins_) plugins_->stop();
  manager_calls_.serve_by(nullptr);
  if (server_) server_->stop();
  if (actors_) actors_->engine().close();  // its commands refer to the API
  if (access_log_) access_log_->stop();
  ::unlink(config_.pidfile.c_str());
}

}  // namespace

Result<int> run_daemon(const DaemonConfig& config, const ReadConfig& read, const ServiceManager& manager,
                       const std::function<void(std::string identity)>& on_shutdown) {
  Daemon daemon{config, manager};
  if (Result<void> started = daemon.start(); !started) {
    daemon.stop();
    return started.refusal();
  }
  int signal = 0;
  while ((signal = next_signal([&daemon] { daemon.follow_host(); })) == SIGHUP) daemon.reload(read);
  if (signal == kShutdownSignal) {
    on_shutdown(daemon.announce_shutdown());
  } else {
    spdlog::info("daemon: stopping, containers keep running signal={}", signal);
  }
  daemon.stop();
  return signal;
}

}  // namespace skein
