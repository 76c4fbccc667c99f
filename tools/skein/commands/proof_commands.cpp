// log head, prove, check: let an auditor verify claims about the log without access to the cluster.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "events/base/text_file.h"
#include "events/proof/claim.h"
#include "events/proof/witness_signatures.h"
#include "tools/skein/commands/why_search.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

using Files = std::vector<std::string>;

Result<std::vector<SignedNote>> read_heads(const Files& files) {
  std::vector<SignedNote> heads;
  for (const std::string& file : files) {
    const Result<std::string> text = read_text_file(file);
    if (!text) return text.refusal();
    Result<std::vector<SignedNote>> notes = SignedNote::parse_all(*text);
    if (!notes) return invalid(file + ": " + notes.refusal().text);
    heads.insert(heads.end(), notes->begin(), notes->end());
  }
  return heads;
}

void add_head_option(CLI::App& command, Files& heads, const std::string& help) {
  command.add_option("--head", heads, help)->allow_extra_args(false)->type_name("FILE");
}

// ---- head ----------------------------------------------------------------------------------------------------------

// A manager signs with one key: under the log's name if it makes a head, under its own name if it confirms one.
Result<std::string> keys_of(const control::SignedHead& head) {
  const Result<Checkpoint> checkpoint = Checkpoint::parse(head.checkpoint());
  if (!checkpoint) return checkpoint.refusal();
  std::string text;
  for (const std::string& manager : head.managers()) {
    const Result<NoteKey> key = NoteKey::parse(manager);
    if (!key) return key.refusal();
    text += NoteKey{checkpoint->origin, SignatureKind::log, key->key}.text() + "\n" + key->text() + "\n";
  }
  return text;
}

int show_head(Session& session, bool keys) {
  const auto head = session.client->sign_head();
  if (!head) return session.fail(head.refusal());
  const Result<std::string> text = keys ? keys_of(*head) : Result<std::string>{head->checkpoint()};
  if (!text) return session.fail(text.refusal());
  session.console.out << Printable::lines(*text);
  return kDone;
}

// ---- prove ---------------------------------------------------------------------------------------------------------

// Requests one record, or all records that explain the state of an object.
Result<void> put_records(Session& session, const std::string& typed, control::ProveRequest& request) {
  if (const auto index = parse_natural(typed)) {
    request.add_index(*index);
    return {};
  }
  control::WhyRequest question;
  question.set_typed(typed);
  const Result<WhyReport> report = ask_why(session, question, std::nullopt);
  if (!report) return report.refusal();
  for (const control::WhyStep& step : report->steps) request.add_index(step.record().index());
  if (!request.index().empty()) return {};
  return Refusal{Errc::not_found, "the log has no records about " + typed + " any more; an archive may have them"};
}

int prove(Session& session, const std::string& typed, const Files& files) {
  const auto heads = read_heads(files);
  if (!heads) return session.misuse(heads.refusal().text);
  control::ProveRequest request;
  request.set_about(typed);
  for (const SignedNote& head : *heads)
    if (const auto checkpoint = Checkpoint::parse(head.text)) request.add_older_head(checkpoint->head.size);
  if (Result<void> found = put_records(session, typed, request); !found) return session.fail(found.refusal());
  const Result<Claim> claim = session.client->prove(request);
  if (!claim) return session.fail(claim.refusal());
  for (const std::uint64_t index : disclosing_records(*claim))
    session.console.err << printable(
        "warning: the claim shows the variables, arguments or output in record {}, which was written without the "
        "setting values.hide\n",
        index);
  session.console.out << Printable::json(claim_to_json(*claim));
  return kDone;
}

// ---- check ---------------------------------------------------------------------------------------------------------

void show_signers(Terminal& console, const CheckedClaim& checked) {
  console.out << printable("{} of {} managers have signed that the log {} has {} records.\n", checked.signers.size(),
                           checked.voters, checked.checkpoint.origin, checked.checkpoint.head.size);
  for (const TreeHead& head : checked.extended)
    console.out << printable("The {} records of your head are unchanged.\n", head.size);
  if (checked.extended.empty())
    console.out << "The managers' keys come from the claim itself. To verify them, compare the claim with a head that "
                   "you have stored (--head FILE).\n";
}

// Each of the witnesses must have signed the claim's head. Returns what to tell about the signatures of witnesses.
Result<Printable> witnesses_of_claim(const Claim& claim, const std::string& origin, const std::vector<NoteKey>& keys) {
  const Result<SignedNote> note = SignedNote::parse(claim.checkpoint());
  if (!note) return note.refusal();
  Printable told;
  for (const NoteKey& key : keys) {
    if (vouches(key, *note) != Vouching::good)
      return Refusal{Errc::conflict, "the head has no valid signature of the witness " + key.name};
    told += printable("The witness {} has signed this head.\n", key.name);
  }
  for (const NoteSignature& signature : note->signatures)
    if (keys.empty() && !signature.name.starts_with(origin))
      told +=
          printable("The head has a signature in the name of {}. To verify it, give --witness KEY.\n", signature.name);
  return told;
}

int check_claim_file(Session& session, const std::string& file, const Files& files,
                     const std::vector<std::string>& witnesses) {
  const Result<std::vector<NoteKey>> witness_keys = parse_witness_keys(witnesses);
  if (!witness_keys) return session.misuse("--witness: " + witness_keys.refusal().text);
  const Result<std::string> text = read_text_file(file == "-" ? "/dev/stdin" : file);
  if (!text) return session.misuse(text.refusal().text);
  const auto heads = read_heads(files);
  if (!heads) return session.misuse(heads.refusal().text);
  const Result<Claim> claim = claim_from_json(*text);
  const Result<CheckedClaim> checked = claim ? check_claim(*claim, *heads) : claim.refusal();
  if (!checked) return session.complain(printable("NOT PROVEN: {}", checked.refusal().text));
  const Result<Printable> witnessed = witnesses_of_claim(*claim, checked->checkpoint.origin, *witness_keys);
  if (!witnessed) return session.complain(printable("NOT PROVEN: {}", witnessed.refusal().text));
  Terminal& console = session.console;
  show_signers(console, *checked);
  console.out << *witnessed;
  console.out << printable("Proven to be in the log, and unchanged: {} {}.\n\n", checked->records.size(),
                           checked->records.size() == 1 ? "record" : "records");
  for (const Record& record : checked->records) {
    control::WhyStep step;
    *step.mutable_record() = record;
    console.out << step_text(console, step);
  }
  return kDone;
}

}  // namespace

void add_proof_commands(CLI::App& log, Session& session) {
  CLI::App* head_command = log.add_subcommand("head", "Print a signed digest of the whole log, to store elsewhere");
  const auto keys = std::make_shared<bool>(false);
  head_command->add_flag("--keys", *keys, "Show the managers' public keys instead, for other programs");
  head_command->callback([=, &session] { session.action = [=, &session] { return show_head(session, *keys); }; });

  CLI::App* prove_command = log.add_subcommand("prove", "Write a claim that others can check without the cluster");
  const auto object = std::make_shared<std::string>();
  const auto known = std::make_shared<Files>();
  prove_command->add_option("object", *object, "Log index, or a task, service or node")->required();
  add_head_option(*prove_command, *known, "Head that the recipient of the claim has stored");
  prove_command->callback(
      [=, &session] { session.action = [=, &session] { return prove(session, *object, *known); }; });

  CLI::App* check_command = log.add_subcommand("check", "Check a claim, without a daemon or keys");
  const auto file = std::make_shared<std::string>();
  const auto held = std::make_shared<Files>();
  check_command->add_option("file", *file, "Claim written by log prove, or - for standard input")->required();
  add_head_option(*check_command, *held, "Head that you have stored: shows that its records are unchanged");
  const auto witnesses = std::make_shared<std::vector<std::string>>();
  check_command->add_option("--witness", *witnesses, "Public key of a witness that must have signed the claim's head")
      ->allow_extra_args(false)
      ->type_name("KEY");
  check_command->callback([=, &session] {
    session.action = [=, &session] { return check_claim_file(session, *file, *held, *witnesses); };
  });
}

}  // namespace skein::cli
