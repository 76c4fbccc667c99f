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
  return one.flag("link") == "true" ? text + "--link " : text;
}

Result<void> check_source_flags(const Instruction& one, const std::vector<std::string>& words) {
  if (words.size() < 2) return invalid(one.keyword + " requires at least two arguments, but only one was provided");
  if (!one.documents.empty() && words.back().starts_with("<<"))
    return invalid(one.keyword + " cannot accept a heredoc as a destination");
  const auto is_remote = [](const std::string& word) { return is_http_url(word) || git_address(word); };
  if (!one.flag("checksum").empty() && (words.size() != 2 || !is_remote(words.front())))
    return invalid("--checksum requires exactly one source, with HTTP(S) or Git");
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
  if (is_cached(step)) return {};
  auto files = files_of(stage_->image);
  if (!files) return files.refusal();
  if (open_in_root(files->root(), path, O_PATH | O_DIRECTORY)) return commit(step);
  const auto imported = is_imported(step, true);
  if (!imported || *imported) return imported ? Result<void>{} : imported.refusal();
  // A USER that a later step creates cannot own it yet.
  const auto owner = owner_named(stage_->config.value("User", ""), files->root());
  if (auto made = make_folders(files->root(), path, owner ? *owner : images::Owner{}); !made) return made.refusal();
  return commit(step, files->take_layer());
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

Result<CopySource> ImageBuilder::remote_source(const Instruction& one, const std::string& url, OpenSources& open) {
  auto scratch = context_.scratch();
  if (!scratch) return scratch.refusal();
  const std::string folder = open.folders.emplace_back(*std::move(scratch)).path(), checksum = one.flag("checksum");
  if (const auto address = git_address(url)) {
    const GitRules rules{options_.git_environment, one.flag("keep-git-dir") == "true", output_.gone};
    const auto commit_id = clone_repository(*address, folder, rules);
    if (!commit_id) return commit_id.refusal();
    if (!commit_id->starts_with(checksum)) return invalid("expected checksum " + checksum + ", got " + *commit_id);
    auto source = open.finder.source_at(folder + "/files", address->folder);
    if (source && rules.keeps_git_folder)  // whose files differ in each clone
      source->identity = *commit_id + " " + url + " " + joined(one.all_flags("exclude"));
    return source;
  }
  if (!checksum.empty() && !images::is_sha256(checksum))
    return invalid("--checksum=" + checksum + " is not supported: use sha256: and 64 digits in lower case");
  if (auto done = download(url, folder, "file"); !done) return done.refusal();
  const auto digest = checksum.empty() ? checksum : content_digest(folder, "file");
  if (!digest) return digest.refusal();
  if (*digest != checksum) return invalid("digest mismatch: expected " + checksum + ", got " + *digest);
  auto source = open.finder.source_at(folder, "file");
  if (source) source->name = file_name_in(url);
  if (source) source->unpacks = one.flag("unpack") == "true" && is_archive(folder, "file");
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

// `words`: all but the target.
Result<std::vector<CopySource>> ImageBuilder::sources(const Instruction& one, const std::vector<std::string>& words,
                                                      OpenSources& open) {
  const auto root = source_root(one.flag("from"), open);
  if (!root) return root.refusal();
  const bool keeps_parents = one.flag("parents") == "true";
  const bool unpacks = one.keyword == "ADD" && one.flag("unpack") != "false";
  std::vector<CopySource> all;
  auto document = one.documents.begin();
  for (const std::string& word : words) {
    const bool is_document = document != one.documents.end() && word.starts_with("<<");
    if (is_document || is_http_url(word) || git_address(word)) {
      auto source = is_document ? document_source(*document++, open) : remote_source(one, word, open);
      if (!source) return source.refusal();
      all.push_back(*std::move(source));
      continue;
    }
    auto found = keeps_parents ? open.finder.find_with_parents(*root, word) : open.finder.find(*root, word);
    if (!found) return found.refusal();
    for (CopySource& source : *found) source.unpacks = unpacks && is_archive(source.root, source.path);
    std::move(found->begin(), found->end(), std::back_inserter(all));
  }
  return all;
}

Result<Instruction> ImageBuilder::with_flag_values(Instruction one) {
  const Variables visible = stage_->variables();
  for (auto& [name, text] : one.flags) {
    if (name != "chown" && name != "chmod" && name != "checksum" && name != "exclude") continue;
    auto value = words_.expand(text, visible);
    if (!value) return value.refusal();
    if (name == "checksum" && value->empty()) return invalid("--checksum=" + text + " is empty");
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
  if (found->empty()) tell("[Warning] no file matches " + joined(*words) + "\n");
  const auto hash = hash_of(*found);
  if (!hash) return hash.refusal();
  const BuildStep step{kNoRun + (one.keyword + " " + flags_text(*typed) + *hash + " in " + target)};
  if (found->empty()) return commit(step);
  if (is_cached(step)) return {};
  const auto imported = is_imported(step, true);
  if (!imported || *imported) return imported ? Result<void>{} : imported.refusal();
  return write_sources(*found, *typed, target, step);
}

// With --link, the layer does not depend on the files below it. BuildKit ignores that flag beside --chmod.
Result<void> ImageBuilder::write_sources(const std::vector<CopySource>& sources, const Instruction& one,
                                         const std::string& target, const BuildStep& step) {
  auto mode = ModeChange::parse(one.flag("chmod"));
  if (!mode) return mode.refusal();
  auto below = files_of(stage_->image);
  if (!below) return below.refusal();
  CopyTarget into{"", target, std::nullopt, *std::move(mode)};
  if (!one.flag("chown").empty()) {
    const auto owner = owner_named(one.flag("chown"), below->root());
    if (!owner) return owner.refusal();
    into.owner = *owner;
  }
  auto files = one.flag("link") == "true" && one.flag("chmod").empty() ? files_of("") : std::move(below);
  if (!files) return files.refusal();
  into.root = files->root();
  if (auto copied = copy_into(sources, into); !copied) return copied;
  return commit(step, files->take_layer());
}

}  // namespace skein::build
