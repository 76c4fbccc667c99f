// The steps of ImageBuilder that change files without a container: WORKDIR, COPY and ADD.
#include <fcntl.h>

#include <algorithm>
#include <iterator>

#include "runtime/build/build_stage.h"
#include "runtime/build/file_copier.h"
#include "runtime/build/remote_source.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/oci/user.h"
#include "runtime/images/digest.h"
#include "runtime/system/http/http_fetch.h"

namespace skein::build {
namespace {

// "user[:group]". Without a group, a name gets its group from /etc/passwd, and a number the same number.
Result<images::Owner> owner_named(const std::string& typed, const std::string& root) {
  AccountFiles accounts = read_accounts(root);
  accounts.passwd += "\nroot:x:0:0::/root:\n";
  accounts.group += "\nroot:x:0:\n";
  const auto user = resolve_user(typed, {}, accounts);
  if (!user) return invalid("unable to convert uid/gid chown string to host mapping: " + user.refusal().text);
  const bool is_number = typed.find_first_not_of("0123456789") == std::string::npos;
  return images::Owner{user->uid, is_number ? user->uid : user->gid};
}

// The flags that are part of the step's text. The others show in the hash of its files.
std::string flags_text(const Instruction& one) {
  std::string text;
  for (const char* name : {"chown", "chmod"})
    if (!one.flag(name).empty()) text += std::string{"--"} + name + "=" + one.flag(name) + " ";
  return text;
}

Result<void> check_source_flags(const Instruction& one, const std::vector<std::string>& words) {
  if (words.size() < 2) return invalid(one.keyword + " requires at least two arguments, but only one was provided");
  if (!one.documents.empty() && words.back().starts_with("<<"))
    return invalid(one.keyword + " cannot accept a heredoc as a destination");
  const auto is_remote = [](const std::string& word) { return is_http_url(word) || is_git_url(word); };
  if (!one.flag("checksum").empty() && (words.size() != 2 || !is_remote(words.front())))
    return invalid("--checksum requires exactly one source, with HTTP(S) or Git");
  const auto is_document = [](const std::string& word) { return word.starts_with("<<"); };
  if (!one.documents.empty() && std::count_if(words.begin(), words.end(), is_document) != std::ssize(one.documents))
    return invalid("each source that begins with << must be a here-document");
  for (auto word = words.begin(); word + 1 != words.end(); ++word) {
    if (one.keyword == "COPY" && is_remote(*word)) return invalid("source can't be a URL for COPY");
    if (is_http_url(*word) && file_name_in(*word).empty() && words.back().ends_with('/') &&
        one.flag("unpack") != "true")
      return invalid("cannot determine filename from url: " + images::shown_url(*word));
  }
  return {};
}

}  // namespace

Result<void> ImageBuilder::work_dir(const Instruction& one) {
  const auto typed = words_.expand(one.arguments, stage_->variables());
  if (!typed) return typed.refusal();
  const std::string path = stage_->path_of(*typed);
  stage_->config["WorkingDir"] = path;
  const BuildStep step{kNoRun + ("WORKDIR " + path)};
  if (is_cached(step)) return {};  // saves the mount
  auto files = files_of(stage_->image);
  if (!files) return files.refusal();
  if (open_in_root(files->root(), path, O_PATH | O_DIRECTORY)) return commit(step);
  return reuse_or(step, true, [&]() -> Result<void> {
    // A USER that a later step creates cannot own it yet.
    const auto owner = owner_named(stage_->config.value("User", ""), files->root());
    if (auto made = make_folders(files->root(), path, owner ? *owner : images::Owner{}); !made) return made.refusal();
    return commit(step, files->take_layer());
  });
}

// The root directory of `from`: a stage (name or number), another image, or the build context if it is empty.
Result<std::string> ImageBuilder::source_root(const std::string& from, OpenSources& open) {
  if (from.empty()) return context_.files();
  const auto stage = plan_.stage_named(from, stage_->number);
  if (!stage) return stage.refusal();
  std::string image = *stage ? finished_[**stage]->image : "";
  if (!*stage && from != "scratch") {
    const auto other = base_image(from, options_.platform);
    if (!other) return Refusal{other.refusal().code, "invalid from flag value " + from + ": " + other.refusal().text};
    image = other->id;
  }
  auto files = files_of(image);
  if (!files) return files.refusal();
  return open.images.emplace_back(*std::move(files)).root();
}

bool ImageBuilder::is_unpacked(const CopySource& source) const {
  const auto is_packed = is_archive(source.root, source.path);
  if (!is_packed)
    warn(source.name + " is copied as a file, because it cannot be unpacked: " + is_packed.refusal().text);
  return is_packed && *is_packed;
}

Result<CopySource> ImageBuilder::git_source(const Instruction& one, const std::string& url, const std::string& folder,
                                            OpenSources& open) {
  auto address = git_address(url);
  if (!address) return address.refusal();
  if (const std::string checksum = one.flag("checksum"); !checksum.empty()) {
    if (!address->checksum.empty() && address->checksum != checksum)
      return invalid("checksum mismatch: " + checksum + " vs " + address->checksum);
    address->checksum = checksum;
  }
  if (one.flag("keep-git-dir") == "true") address->keeps_git_folder = true;
  const auto commit_id = clone_repository(*address, folder, {options_.git_environment, output_.gone});
  if (!commit_id) return commit_id.refusal();
  auto source = open.finder.source_at(folder + "/files", address->folder);
  if (source && address->keeps_git_folder)  // whose files differ in each clone
    source->identity = *commit_id + " " + with_hidden_logins(url) + " " + joined(one.all_flags("exclude"));
  return source;
}

Result<CopySource> ImageBuilder::remote_source(const Instruction& one, const std::string& url, OpenSources& open) {
  auto scratch = context_.scratch();
  if (!scratch) return scratch.refusal();
  const std::string folder = open.folders.emplace_back(*std::move(scratch)).path(), checksum = one.flag("checksum");
  if (is_git_url(url)) return git_source(one, url, folder, open);
  if (!checksum.empty() && !images::is_sha256(checksum))
    return invalid("--checksum=" + checksum + " is not supported: use sha256: and 64 digits in lower case");
  if (auto done = download(url, folder, "file", output_.gone); !done) return done.refusal();
  const auto digest = checksum.empty() ? checksum : content_digest(folder, "file");
  if (!digest) return digest.refusal();
  if (*digest != checksum) return invalid("digest mismatch: expected " + checksum + ", got " + *digest);
  auto source = open.finder.source_at(folder, "file");
  if (source) source->name = file_name_in(url);
  if (source) source->unpacks = one.flag("unpack") == "true" && is_unpacked(*source);
  return source;
}

Result<CopySource> ImageBuilder::document_source(const HereDocument& document, OpenSources& open) {
  const auto content =
      document.is_literal ? document.content : words_.expand_document(document.content, stage_->variables());
  if (!content) return content.refusal();
  auto scratch = context_.scratch();
  if (!scratch) return scratch.refusal();
  const ScratchFolder& folder = open.folders.emplace_back(*std::move(scratch));
  if (auto written = folder.add_file("file", *content, 0644); !written) return written.refusal();
  auto source = open.finder.source_at(folder.path(), "file");
  if (source) source->name = last_name_of(clean_path(document.name));
  return source;
}

// `words`: all but the target. Here-documents come last, so they replace files of the same name.
Result<std::vector<CopySource>> ImageBuilder::sources(const Instruction& one, const std::vector<std::string>& words,
                                                      OpenSources& open) {
  const auto root = source_root(one.flag("from"), open);
  if (!root) return root.refusal();
  const bool keeps_parents = one.flag("parents") == "true";
  const bool unpacks = one.keyword == "ADD" && one.flag("unpack") != "false";
  std::vector<CopySource> all;
  for (const std::string& word : words) {
    if (!one.documents.empty() && word.starts_with("<<")) continue;
    if (is_http_url(word) || is_git_url(word)) {
      auto source = remote_source(one, word, open);
      if (!source) return source.refusal();
      all.push_back(*std::move(source));
      continue;
    }
    auto found = keeps_parents ? open.finder.find_with_parents(*root, word) : open.finder.find(*root, word);
    if (!found && !one.flag("from").empty() && found.refusal().detail == Detail::not_in_build_context)
      return invalid("file not found in " + one.flag("from") + ": " +
                     found.refusal().text.substr(kNotInContext.size()));
    if (!found) return found.refusal();
    for (CopySource& source : *found) source.unpacks = unpacks && is_unpacked(source);
    std::move(found->begin(), found->end(), std::back_inserter(all));
  }
  for (const HereDocument& document : one.documents) {
    auto source = document_source(document, open);
    if (!source) return source.refusal();
    all.push_back(*std::move(source));
  }
  return all;
}

Result<Instruction> ImageBuilder::with_flag_values(Instruction one) {
  const Variables visible = stage_->variables();
  for (auto& [name, text] : one.flags) {
    if (name != "chown" && name != "chmod" && name != "checksum" && name != "exclude") continue;
    auto value = words_.expand(text, visible);
    if (!value) return value.refusal();
    if (name == "checksum" && value->empty()) warn("--checksum=" + text + " is empty, so nothing is checked");
    text = *std::move(value);
  }
  if (!one.documents.empty()) one.arguments = joined(argument_words(one.arguments, words_.escape()));
  return one;
}

Result<void> ImageBuilder::copy(const Instruction& one) {
  const auto typed = with_flag_values(one);
  if (!typed) return typed.refusal();
  auto words = listed_words(*typed);
  if (!words) return words.refusal();
  if (auto fine = check_source_flags(*typed, *words); !fine) return fine;
  const std::string last = words->back();
  words->pop_back();
  std::string target = stage_->path_of(last);
  if (target != "/" && (last.empty() || last == "." || last.ends_with('/') || last.ends_with("/."))) target += '/';
  OpenSources open{SourceFinder{matcher_}};
  for (const std::string& pattern : typed->all_flags("exclude"))
    if (auto added = open.finder.exclude(pattern); !added) return added;
  const auto found = sources(*typed, *words, open);
  if (!found) return found.refusal();
  if (found->empty()) warn("no file matches " + joined(*words));
  if (std::any_of(found->begin(), found->end(), [](const CopySource& source) { return source.unpacks; }))
    for (const std::string name : {"chmod", "exclude"})
      if (!typed->flag(name).empty()) warn("--" + name + " does not apply to the files in an archive");
  const auto hash = hash_of(*found);
  if (!hash) return hash.refusal();
  const BuildStep step{kNoRun + (one.keyword + " " + flags_text(*typed) + *hash + " in " + target)};
  if (found->empty()) return commit(step);
  return reuse_or(step, true, [&] { return write_sources(*found, *typed, target, step); });
}

// --link has no effect, as in a dockerd with the storage driver overlay2.
Result<void> ImageBuilder::write_sources(const std::vector<CopySource>& sources, const Instruction& one,
                                         const std::string& target, const BuildStep& step) {
  auto mode = ModeChange::parse(one.flag("chmod"));
  if (!mode) return mode.refusal();
  auto files = files_of(stage_->image);
  if (!files) return files.refusal();
  CopyTarget into{files->root(), target, std::nullopt, *std::move(mode)};
  if (!one.flag("chown").empty()) {
    const auto owner = owner_named(one.flag("chown"), files->root());
    if (!owner) return owner.refusal();
    into.owner = *owner;
  }
  if (auto copied = copy_into(sources, into); !copied) return copied;
  return commit(step, files->take_layer());
}

}  // namespace skein::build
