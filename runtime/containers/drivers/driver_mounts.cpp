#include "runtime/containers/drivers/driver_mounts.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>
#include <vector>

#include "events/base/text_encoding.h"

namespace skein {
namespace {

using MountState = LedgerEntry::State;

constexpr unsigned kUnmountRefusalsMax = 10;
constexpr unsigned kUnmountDoublingsMax = 7;  // the pause grows from 0.5 s to 64 s
constexpr std::chrono::milliseconds kFirstUnmountPause{500};
constexpr std::size_t kQuotedPathMax = 200;  // bytes

bool is_held(const LedgerEntry& entry) { return entry.state == MountState::held; }

bool may_unmount(const LedgerEntry& entry, bool has_holder) {
  return entry.state == MountState::due || (entry.state == MountState::unsure && !has_holder);
}

// Without links, so that the folder can be opened without following any.
Result<std::string> checked_mountpoint(const std::string& path) {
  const auto refused = [&](const std::string& why) {
    return Refusal{Errc::fault, fmt::format("the driver's Mountpoint {:?} is not usable: {}",
                                            bounded_text(path, kQuotedPathMax), why)};
  };
  if (!path.starts_with('/') || path.find('\0') != std::string::npos) return refused("it is not an absolute path");
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  if (error) return refused(error.message());
  if (!real.has_relative_path()) return refused("it is the root of the node");
  return real.string();
}

}  // namespace

DriverMounts::DriverMounts(std::string folder, VolumeDrivers& drivers, const VolumeRecords& records,
                           ClaimRegistry& claims)
    : ledger_{std::move(folder)}, drivers_{drivers}, records_{records}, claims_{claims} {}

Volume DriverMounts::volume_of(const LedgerEntry& entry) const {
  return records_.find(entry.volume).value_or(Volume{.name = entry.volume, .options = {}, .driver = entry.driver});
}

// Outstanding unmounts come first, because a plugin that does not count its users would end the new mount with them.
Result<std::string> DriverMounts::mount(LedgerEntry entry) {
  const ResourceLock locked = lock(entry.volume);
  const Result<void> earlier = unmount_outstanding(entry.volume, VolumeDriver::Patience::start);
  if (!earlier && earlier.refusal().code == Errc::unavailable) return earlier.refusal();
  entry.state = MountState::unsure;
  if (const Result<void> added = ledger_.add(entry); !added) return added.refusal();
  const Result<std::string> path = drivers_.named(entry.driver).mount(volume_of(entry), entry.id);
  if (!path) {
    if (path.refusal().code != Errc::outcome_unknown) ledger_.erase(entry);
    return path.refusal();
  }
  if (const Result<void> held = ledger_.set_state(entry, MountState::held); !held) return held.refusal();
  return checked_mountpoint(*path);
}

bool DriverMounts::has_mounts(const std::string& user) const { return !ledger_.of_user(user).empty(); }

// One reading can miss an entry that is renamed meanwhile. That happens once to a mount that goes on.
std::set<std::string> DriverMounts::mounters_of(const std::string& volume) const {
  std::set<std::string> users;
  for (int reading = 0; reading < 2; ++reading)
    for (const LedgerEntry& entry : ledger_.of_volume(volume))
      if (entry.state != MountState::due) users.insert(entry.user);
  return users;
}

// A driver that has just failed to answer a Mount is not waited for a second time: only the retries call it.
void DriverMounts::release(const std::string& user) {
  std::set<std::string> volumes;
  for (const LedgerEntry& entry : ledger_.of_user(user)) volumes.insert(entry.volume);
  for (const std::string& volume : volumes) {
    const ResourceLock locked = lock(volume);
    bool has_held = false;
    for (LedgerEntry& entry : ledger_.of_volume(volume))
      if (entry.user == user && is_held(entry) && ledger_.set_state(entry, MountState::due)) has_held = true;
    if (has_held) (void)unmount_outstanding(volume, VolumeDriver::Patience::answer);
    const std::vector<LedgerEntry> left = ledger_.of_volume(volume);
    const bool has_holder = std::ranges::any_of(left, is_held);
    for (const LedgerEntry& entry : left)
      if (may_unmount(entry, has_holder) && (entry.user == user || entry.state == MountState::unsure))
        retry_later({volume, entry.id});
  }
}

void DriverMounts::release_all_but(const std::set<std::string>& users) {
  std::vector<LedgerEntry> entries = ledger_.all();
  for (LedgerEntry& entry : entries)
    if (is_held(entry) && !users.contains(entry.user)) (void)ledger_.set_state(entry, MountState::due);
  for (const LedgerEntry& entry : entries)
    if (!is_held(entry)) retries_.post([this, retry = Retry{entry.volume, entry.id}] { retry_now(retry); });
}

Result<void> DriverMounts::unmount(LedgerEntry entry, VolumeDriver::Patience patience) {
  const MountState before = entry.state;
  if (Result<void> noted = ledger_.set_state(entry, MountState::unsure); !noted) return noted;
  Result<void> unmounted = drivers_.named(entry.driver).unmount(volume_of(entry), entry.id, patience);
  if (unmounted)
    ledger_.erase(entry);
  else if (unmounted.refusal().code == Errc::unavailable)
    (void)ledger_.set_state(entry, before);
  return unmounted;
}

// Stops when the driver does not answer, so that a caller waits for it only once.
Result<void> DriverMounts::unmount_outstanding(const std::string& volume, VolumeDriver::Patience patience) {
  const std::vector<LedgerEntry> entries = ledger_.of_volume(volume);
  const bool has_holder = std::ranges::any_of(entries, is_held);
  for (const LedgerEntry& entry : entries) {
    if (!may_unmount(entry, has_holder)) continue;
    Result<void> unmounted = unmount(entry, patience);
    if (unmounted) continue;
    const Refusal& why = unmounted.refusal();
    spdlog::warn("volumes: unmount failed, will try again volume={:?} error={:?}", volume, why.text);
    if (why.code == Errc::unavailable || why.code == Errc::outcome_unknown) return unmounted;
  }
  return {};
}

void DriverMounts::retry_later(Retry retry) {
  const auto pause = kFirstUnmountPause * (1U << std::min(retry.rounds++, kUnmountDoublingsMax));
  retries_.post_after(pause, [this, retry = std::move(retry)] { retry_now(retry); });
}

// An entry that has to wait for a holder is taken up again by that holder's release().
void DriverMounts::retry_now(Retry retry) {
  const ResourceLock locked = lock(retry.volume);
  std::vector<LedgerEntry> entries = ledger_.of_volume(retry.volume);
  const auto entry = std::ranges::find(entries, retry.id, &LedgerEntry::id);
  if (entry == entries.end() || !may_unmount(*entry, std::ranges::any_of(entries, is_held))) return;
  const Result<void> unmounted = unmount(*entry, VolumeDriver::Patience::answer);
  if (unmounted) return;
  if (retry.rounds == 0)
    spdlog::warn("volumes: unmount failed, will try again volume={:?} error={:?}", retry.volume,
                 unmounted.refusal().text);
  if (unmounted.refusal().code == Errc::unavailable || ++retry.refusals < kUnmountRefusalsMax)
    return retry_later(std::move(retry));
  spdlog::error("volumes: unmount given up, the volume may still be mounted volume={:?} id={} error={:?}", retry.volume,
                retry.id, unmounted.refusal().text);
  entry->state = MountState::unsure;
  ledger_.erase(*entry);
}

std::set<std::string> DriverMounts::users_after_unmounts(const std::string& volume) {
  (void)unmount_outstanding(volume, VolumeDriver::Patience::answer);
  std::set<std::string> users;
  for (const LedgerEntry& entry : ledger_.of_volume(volume))
    if (is_held(entry)) users.insert(entry.user);
  return users;
}

void DriverMounts::forget(const std::string& volume) const {
  for (const LedgerEntry& entry : ledger_.of_volume(volume)) ledger_.erase(entry);
}

}  // namespace skein
