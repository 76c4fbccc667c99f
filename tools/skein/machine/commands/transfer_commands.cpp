// machine export, import: machines with their keys, as one file for another computer.
#include <CLI/CLI.hpp>
#include <array>
#include <filesystem>
#include <istream>
#include <iterator>
#include <memory>

#include "events/base/files.h"
#include "events/base/text_file.h"
#include "tools/skein/machine/commands/machine_commands.h"
#include "tools/skein/machine/provision/provisioner.h"

namespace skein::cli {
namespace {

constexpr const char* kMachinesKey = "Machines";  // {"Machines": {"node1": {"config.json": "...", "id_rsa": "..."}}}
constexpr const char* kRecordFile = "config.json";
constexpr const char* kKeyFile = "id_rsa";
constexpr std::array kMovedFiles{"id_rsa.pub", "known_hosts", "ca.pem",         "cert.pem",
                                 "key.pem",    "server.pem",  "server-key.pem", kKeyFile};
constexpr const char* kAuthorityKeyFile = "ca-key.pem";

// The store's client key, and perhaps its SSH key, open other machines, too. So `files` get new ones in their place.
Result<void> put_guest_keys(const MachineRun& run, KnownMachine& machine, Json& files) {
  if (!machine.driver.has_ssh() && !files.contains("key.pem")) return {};
  if (!machine.driver.has_ssh())
    return Refusal{Errc::unimplemented,
                   "this machine cannot get a key of its own, because it has no SSH. With "
                   "--with-ca-key, the file opens all machines of this store"};
  const auto lock = run.store().lock(machine.work.name());
  if (!lock) return lock.refusal();
  const std::string folder = machine.work.folder() + "/guest";
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);  // of an export that was interrupted
  std::filesystem::create_directory(folder, ignored);
  const Result<void> admitted = Provisioner{machine.work, machine.driver, run.certs()}.admit_guest(folder);
  for (const char* name : {"cert.pem", "key.pem", "id_rsa.pub", kKeyFile}) files[name] = read_text(folder + "/" + name);
  std::filesystem::remove_all(folder, ignored);
  if (admitted) return {};
  return Refusal{admitted.refusal().code, "cannot give the machine a key for the export: " + admitted.refusal().text};
}

Result<Json> exported_machine(const MachineRun& run, KnownMachine& machine, bool with_authority_key) {
  if (machine.driver.name() == std::string_view{"local"})
    return Refusal{Errc::unimplemented, "a local machine is part of this computer, so it cannot be exported"};
  Json out = Json::object();
  for (const char* name : kMovedFiles)
    if (const auto text = read_file(machine.work.folder() + "/" + name)) out[name] = *text;
  MachineRecord record = machine.record;
  if (with_authority_key) {
    if (const std::string key = run.certs().authority_key_of(machine.work); !key.empty()) out[kAuthorityKeyFile] = key;
    if (const std::string path = machine.work.path_of(record.field("SSHKeyPath")); !path.empty())
      out[kKeyFile] = read_text(path);
  } else if (const Result<void> put = put_guest_keys(run, machine, out); !put) {
    return put.refusal();
  }
  if (out.contains(kKeyFile)) record.fields()["SSHKeyPath"] = "machines/" + record.name() + "/" + kKeyFile;
  out[kRecordFile] = record.json().dump(4);
  return out;
}

struct ExportFlags {
  std::vector<std::string> names;
  std::string path;
  bool with_authority_key = false;
};

int export_machines(MachineRun& run, const ExportFlags& flags) {
  Session& session = run.session();
  if (flags.path.empty() && session.console.terminal)
    return session.complain("The output contains secret keys; write it to a file by --output");
  Json all = Json::object();
  for (const std::string& name : flags.names) {
    const auto machine = run.open(name);
    const auto files =
        machine ? exported_machine(run, **machine, flags.with_authority_key) : Result<Json>{machine.refusal()};
    if (!files) return session.complain(printable("{}: {}", name, files.refusal().text));
    all[kMachinesKey][name] = *files;
  }
  if (flags.path.empty()) {
    session.console.out << Printable::json(all.dump(1)) << '\n';
    return kDone;
  }
  const auto written = replace_file(flags.path, all.dump(1) + "\n");
  return written ? kDone : session.complain(written.refusal().text);
}

// The record comes last: without it, there is no machine.
Result<void> import_machine(const MachineStore& store, const std::string& name, const Json& files) {
  if (auto valid = MachineStore::check_name(name); !valid) return valid;
  if (store.has(name)) return Refusal{Errc::already_exists, "Docker machine \"" + name + "\" already exists"};
  const auto text_of = [&](const char* file) { return files.is_object() ? files.value(file, Json()) : Json(); };
  const Json text = text_of(kRecordFile);
  const auto record = text.is_string() ? MachineRecord::parse(text.get<std::string>()) : invalid("no config.json");
  if (!record || record->name() != name) return invalid("the file does not describe this machine");
  if (auto made = store.make_folder(name); !made) return made;
  const auto lock = store.lock(name);
  if (!lock) return lock.refusal();
  for (const char* file : kMovedFiles)
    if (const Json content = text_of(file); content.is_string())
      if (auto kept = replace_file(store.folder_of(name) + "/" + file, content.get<std::string>()); !kept) return kept;
  if (const Json key = text_of(kAuthorityKeyFile); key.is_string() || text_of("ca.pem").is_string()) {
    const std::string path =
        store.folder_of(name) + "/" + (key.is_string() ? kAuthorityKeyFile : MachineCerts::kNoAuthorityKeyFile);
    if (auto kept = replace_file(path, key.is_string() ? key.get<std::string>() : ""); !kept) return kept;
  }
  return replace_file(store.folder_of(name) + "/" + kRecordFile, text.get<std::string>());
}

int import_machines(MachineRun& run, const std::string& path) {
  Session& session = run.session();
  std::istream& in = session.console.in;
  const Result<std::string> text = path.empty() || path == "-"
                                       ? decoded_text(std::string{std::istreambuf_iterator<char>{in}, {}})
                                       : read_text_file(path);
  if (!text) return session.complain(printable("{}", text.refusal().text));
  const Json all = Json::parse(*text, nullptr, false);
  if (!all.is_object() || !all.contains(kMachinesKey) || !all[kMachinesKey].is_object())
    return session.complain("this is no output of: skein machine export");
  std::vector<std::string> names;
  for (const auto& [name, files] : all[kMachinesKey].items()) names.push_back(name);
  return run.change_names(names, [&](const std::string& name) -> Result<void> {
    if (auto done = import_machine(run.store(), name, all[kMachinesKey][name]); !done) return done;
    run.surroundings().say(name, "Imported");
    return {};
  });
}

}  // namespace

void add_machine_transfer(CLI::App& group, Session& session, const MachineFlags& flags) {
  CLI::App* out = group.add_subcommand("export", "Write machines with their keys to a file, for another computer");
  const auto order = std::make_shared<ExportFlags>();
  out->add_option("-o,--output", order->path, "Write to this file, which only you can read, instead of the output");
  out->add_flag("--with-ca-key", order->with_authority_key,
                "Include your own keys and that of the certificate authority, which open all machines of the store");
  out->add_option("machines", order->names)->required();
  out->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return export_machines(run, *order);
    };
  });
  CLI::App* in = group.add_subcommand("import", "Add machines that another computer has exported");
  const auto path = std::make_shared<std::string>();
  in->add_option("file", *path, "The file; without it, the standard input");
  in->callback([=, &session, &flags] {
    session.action = [=, &session, &flags] {
      MachineRun run{session, flags};
      return import_machines(run, *path);
    };
  });
}

}  // namespace skein::cli
