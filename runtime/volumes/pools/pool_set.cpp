#include "runtime/volumes/pools/pool_set.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <chrono>
#include <future>
#include <utility>
#include <vector>

#include "runtime/attempts/caught.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/volumes/pools/pool_programs.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kPoolSpacePeriod{250};
constexpr unsigned kSpaceChecksPerUseCheck = 8;

Result<void> create_empty_data(const std::string& folder) {
  const std::string data = folder + "/_data";
  if (::mkdir(data.c_str(), 0755) != 0 || ::chmod(data.c_str(), 0755) != 0) return pools::cannot("create " + data);
  return {};
}

Refusal no_pool(const std::string& id) { return {Errc::not_found, "this node has no data of the volume " + id}; }

}  // namespace

void PoolSet::stop() {
  lanes_.wait_until_idle();
  workers_.close();
  growth_.close();
}

Result<PoolSet::PoolPtr> PoolSet::pool_of(const PoolName& name) {
  if (!pools::is_plain_name(name.id) || name.id.find('.') != std::string::npos || !pools::is_plain_name(name.name))
    return invalid("the id or the name of the volume cannot be part of a file's name");
  return registry_.call([&] {
    PoolPtr& pool = pools_[name.id];
    const auto users = [this, volume = name.name] { return options_.users.names_of_mounters(volume); };
    if (!pool) pool = std::make_shared<pools::Pool>(options_.folder, name, users, options_.gate);
    return pool;
  });
}

Result<PoolSet::PoolPtr> PoolSet::existing(const std::string& id) {
  if (PoolPtr known = registry_.call([&] { return pools_.contains(id) ? pools_.at(id) : nullptr; })) return known;
  for (const PoolName& name : pools::pools_in(options_.folder))
    if (name.id == id) return pool_of(name);
  return no_pool(id);
}

Result<void> PoolSet::in_lane(const std::string& id, const std::function<Result<void>()>& work) {
  const auto result = std::make_shared<std::promise<Result<void>>>();
  std::future<Result<void>> done = result->get_future();
  lanes_.post(id, [&work, result](const Lanes::Turn&) { result->set_value(caught(work)); });
  return done.get();
}

// ---- jobs ----------------------------------------------------------------------------------------------------------

void PoolSet::run(PoolJob job, VolumeStore::Done<PoolContents> done) {
  const std::string id = job.pool.id;
  lanes_.post(id, [this, job = std::move(job), done = std::move(done)](const Lanes::Turn&) {
    if (options_.gate.is_closed()) return;
    Result<PoolContents> contents = caught([&] { return run_now(job); });
    if (!options_.gate.is_closed()) done(std::move(contents));
  });
}

// A snapshot has just shown what was written before the job began, so its contents need no second flush.
Result<PoolContents> PoolSet::run_now(const PoolJob& job) {
  const Result<PoolPtr> found = pool_of(job.pool);
  if (!found) return found.refusal();
  pools::Pool& pool = **found;
  if (job.kind == PoolJob::Kind::discard) {
    if (Result<void> gone = pool.discard(); !gone) return gone.refusal();
    registry_.call([&] { pools_.erase(job.pool.id); });
    return PoolContents{};
  }
  pool.set_size(job.pool.size_bytes);
  const Result<bool> exists = pool.open(job.kind == PoolJob::Kind::activate);
  if (!exists) return exists.refusal();
  if (!*exists) return job.kind == PoolJob::Kind::snapshot ? no_pool(job.pool.name) : Result{PoolContents{}};
  if (Result<void> changed = change(*found, job); !changed) return changed.refusal();
  return pool.contents(job.kind != PoolJob::Kind::snapshot);
}

Result<void> PoolSet::change(const PoolPtr& pool, const PoolJob& job) {
  switch (job.kind) {
    case PoolJob::Kind::activate: {
      const std::shared_ptr<void> writing = write_to(pool);
      return activate(*pool, job);
    }
    case PoolJob::Kind::snapshot:
      return pool->snapshot(job);
    case PoolJob::Kind::retire:
      return pool->retire(job);
    case PoolJob::Kind::drop:
      return pool->drop(job.names);
    default:
      if (pool->is_written()) watch(pool);  // by containers of an earlier daemon
      return {};
  }
}

Result<void> PoolSet::activate(pools::Pool& pool, const PoolJob& job) {
  const VolumeSource& source = job.source;
  if (const Result<bool> kept = pool.keep_live(job); !kept || *kept) return without_value(kept);
  if (!source.backup().empty()) {
    const auto restore = [&](const std::string& folder) {
      return restore_volume_backup(job.fetch, folder, options_.backups, options_.gate);
    };
    return pool.activate_filled(restore, job.epoch);
  }
  if (!source.volume_id().empty() && source.volume_id() != job.pool.id) {
    const Result<std::string> folder = snapshot_folder(source.volume_id(), source.snapshot());
    return folder ? pool.activate_copy(*folder, job.epoch) : folder.refusal();
  }
  if (!source.snapshot().empty()) return pool.activate_snapshot(source.snapshot(), job.epoch);
  if (Result<void> here = check_plain_data(pool, job); !here) return here;
  return activate_first(pool, job.epoch);
}

// An earlier attempt that has copied the plain volume may have renamed it, too.
Result<void> PoolSet::check_plain_data(const pools::Pool& pool, const PoolJob& job) const {
  const Volumes& volumes = options_.volumes;
  if (pool.has_prepared_adoption() || (job.home_index == 0 && !volumes.is_lost(pool.name()))) return {};
  const Result<void> here = volumes.check_home({pool.name(), job.node_id, job.home_index});
  return here ? here
              : Refusal{here.refusal().code,
                        "the plain " + here.refusal().text + ", after you have removed the volume of the driver skein"};
}

// The plain volume is copied under its lock, so only a container that was starting already can get it meanwhile. While
// it has its name, a copy that an earlier attempt has left may be out of date.
Result<void> PoolSet::activate_first(pools::Pool& pool, std::uint64_t epoch) {
  Volumes& volumes = options_.volumes;
  const std::string& name = pool.name();
  if (const Result<Volume> plain = volumes.find(name); plain && !is_other_driver(plain->driver)) {
    std::string aside = name + ".before-skein";
    for (int number = 2; volumes.find(aside); ++number) aside = fmt::format("{}.before-skein-{}", name, number);
    const Result<void> renamed = volumes.rename(name, aside, [&](const std::vector<std::string>& ids) {
      Result<void> copied = options_.users.check_ended(ids);
      if (copied) copied = pool.prepare_adoption(plain->mountpoint);
      return copied ? options_.users.check_ended(ids) : copied;
    });
    if (!renamed)
      return Refusal{renamed.refusal().code,
                     "cannot take the files of the plain volume " + name + ": " + renamed.refusal().text};
    volumes.absences().note_adoption(name, aside);
    spdlog::info("volumes: plain volume copied and renamed volume={:?} new_name={:?}", name, aside);
  }
  if (const Result<bool> adopted = pool.finish_adoption(epoch); !adopted || *adopted) return without_value(adopted);
  return pool.activate_filled(create_empty_data, epoch);
}

// ---- streams -------------------------------------------------------------------------------------------------------

Result<PoolContents> PoolSet::receive(const PoolName& name, const SnapshotOffered& offer, const Transfer& transfer) {
  const Result<PoolPtr> found = pool_of(name);
  if (!found) return found.refusal();
  pools::Pool& pool = **found;
  Result<std::string> folder = std::string{};
  const Result<void> begun = in_lane(name.id, [&] {
    pool.set_size(name.size_bytes);
    const Result<bool> opened = pool.open(true);
    folder = opened ? pool.begin_receive(offer) : opened.refusal();
    return without_value(folder);
  });
  if (!begun) return begun.refusal();
  const std::shared_ptr<void> writing = write_to(*found);
  const Result<ProcessSpec> receiver = pools::program({"btrfs", "--quiet", "receive", "--chroot", *folder});
  const Result<void> received = receiver ? caught([&] { return transfer(*receiver); }) : receiver.refusal();
  Result<PoolContents> contents = PoolContents{};
  const Result<void> ended = in_lane(name.id, [&] {
    const Result<void> marked = pool.end_receive(offer.snapshot(), received);
    contents = marked ? pool.contents(false) : marked.refusal();
    return without_value(contents);
  });
  return ended ? contents : ended.refusal();
}

// Only a pool that is not mounted needs its lane, in which a job may take long.
Result<std::string> PoolSet::snapshot_folder(const std::string& id, const std::string& snapshot) {
  const Result<PoolPtr> pool = existing(id);
  if (!pool) return pool.refusal();
  if (Result<std::string> folder = (*pool)->snapshot_folder(snapshot)) return folder;
  if (Result<void> opened = in_lane(id, [&] { return without_value((*pool)->open(false)); }); !opened)
    return opened.refusal();
  return (*pool)->snapshot_folder(snapshot);
}

Result<ProcessSpec> PoolSet::sender(const SnapshotOffered& offer) {
  std::vector<std::string> argv{"btrfs", "--quiet", "send"};
  if (!offer.parent().empty()) {
    const Result<std::string> parent = snapshot_folder(offer.volume_id(), offer.parent());
    if (!parent) return parent.refusal();
    argv.insert(argv.end(), {"-p", *parent});
  }
  const Result<std::string> folder = snapshot_folder(offer.volume_id(), offer.snapshot().name());
  if (!folder) return folder.refusal();
  argv.push_back(*folder);
  return pools::program(std::move(argv));
}

// ---- growth --------------------------------------------------------------------------------------------------------

Result<std::string> PoolSet::use(const std::string& id, std::uint64_t epoch) {
  const Result<PoolPtr> pool = existing(id);
  if (!pool) return pool.refusal();
  const std::string folder = pools::data_folder(options_.folder, id, epoch);
  if (!pools::open_folder(folder)) return pools::cannot("open " + folder);
  (*pool)->keep_space_free();
  watch(*pool);
  return folder;
}

std::shared_ptr<void> PoolSet::write_to(const PoolPtr& pool) {
  pool->count_writer(1);
  watch(pool);
  return {pool.get(), [pool](void*) { pool->count_writer(-1); }};
}

void PoolSet::watch(const PoolPtr& pool) {
  if (!pool->is_watched.exchange(true)) growth_.post([this, pool] { check_space(pool, 1); });
}

// A writer is counted before it calls watch(), so it is either seen here, or begins the checks anew.
void PoolSet::check_space(const PoolPtr& pool, unsigned round) {
  pool->keep_space_free();
  if (round % kSpaceChecksPerUseCheck == 0) {
    pool->is_watched = false;
    if (!pool->is_written()) return pool->keep_space_free();  // for a user that has just ended
    if (pool->is_watched.exchange(true)) return;
  }
  growth_.post_after(kPoolSpacePeriod, [this, pool, round] { check_space(pool, round + 1); });
}

}  // namespace skein
