"""Classic mistakes, written into copies of the sources that ship (and of the simulated host that drives them).

Each mutant is (name, file, text, broken). `text` stands once in the file; of it, the expression between « and » becomes
`broken` when the mutant is chosen at run time. So what ships knows nothing of mutants, one build has them all, and a
mutant whose text is gone fails the build instead of testing nothing.
usage: mutants.py ROOT OUT   writes OUT/<file> for each mutated file and OUT/mutants.inc, their names
       mutants.py --files    names the files
"""
import os
import sys

LEADER, FOLLOWER, CANDIDATE = "events/raft/leader.cpp", "events/raft/follower.cpp", "events/raft/candidate.cpp"
RAFT, CHANGE, READ = "events/raft/raft.cpp", "events/raft/change.cpp", "events/raft/read_barrier.cpp"
QUORUM, TAIL = "events/raft/quorum.cpp", "events/raft/recent_log.cpp"
NEW_CLUSTER = "events/raft/new_cluster.cpp"
HOST, REGISTERS = "tests/sim/host.cpp", "tests/sim/registers.cpp"

LEARNERS_FOR_THE_SLOWEST = (
    "[&] { for (const RaftPeer& peer : membership_.now().peers()) if (peer.learner()) { "
    "LogIndex& slowest = *std::ranges::min_element(reached); "
    "slowest = std::max(slowest, progress_.at(peer.id()).match()); } return reached; }()")
CUT_OFF_THE_DAMAGE = ("[this] { AppendGroup cut; cut.truncate_from = disk_.last(); disk_.heal(); "
                      "(void)disk_.append(cut); return raft::recover(disk_, reader_, registers_.index); }()")

MUTANTS = [
    # elections
    ("votes twice in a term", CANDIDATE,
     "free = «hard_.voted_for.empty() ? leader_.empty() : hard_.voted_for == message.from()»;", "true"),
    ("votes for incomplete logs", CANDIDATE, "«theirs >= std::pair{last.term, last.index}»", "true"),
    ("compares logs by length only", CANDIDATE, "«theirs >= std::pair{last.term, last.index}»",
     "theirs.second >= last.index"),
    ("counts its own vote before it is durable", CANDIDATE, "if («pre») count_vote(config_.id, true);", "true"),
    ("asks for votes before its own is durable", CANDIDATE, "«pre ? Send::at_once : Send::promise»", "Send::at_once"),
    ("keeps votes across terms", RAFT, " «votes_.clear()»;", "void()"),
    ("forgets its vote when it restarts", RAFT, "hard_{«recovered.hard_state»},",
     "HardState{recovered.hard_state.term, {}, recovered.hard_state.commit, recovered.hard_state.membership}"),
    ("forgets its term when it restarts", RAFT, "hard_{«recovered.hard_state»},",
     "HardState{recovered.last.term, {}, recovered.hard_state.commit, recovered.hard_state.membership}"),
    ("ignores a higher term", RAFT, "if («message.term() > term() && !takes_newer_term(message)») return {};", "false"),
    ("obeys leaders of earlier terms", RAFT, "if («message.term() < term()») {", "false"),
    ("is elected by half of the votes", QUORUM, "«granted >= majority(voters.size())»",
     "granted >= (voters.size() + 1) / 2"),
    # replication
    ("acknowledges before the flush", RAFT, "(«when == Send::promise» ? outbox_.promises", "false"),
    ("counts its own copy before it is durable", LEADER, "durable_here(«log_.persisted()»);", "log_.last().index"),
    ("commits records of earlier terms by counting", LEADER, "«index < term_start_»", "false"),
    ("commits with half of the copies", QUORUM, "«majority(reached.size()) - 1»", "(reached.size() - 1) / 2"),
    ("counts learners' copies", LEADER, "quorum_index(«std::move(reached)»)", LEARNERS_FOR_THE_SLOWEST),
    ("takes records without looking at the one before", FOLLOWER, "«!term || *term != Term{request.prev_term()}»",
     "!term"),
    ("cuts off records that match", FOLLOWER, "if («*term != Term{(*fresh)->term()}») break;", "true"),
    ("follows the leader's commit index further than it matches", FOLLOWER,
     "follow_commit(«std::min(LogIndex{request.commit()}, matched)»);",
     "std::min(LogIndex{request.commit()}, log_.last().index)"),
    ("tells followers of commits they do not have", LEADER,
     "set_commit(«std::min(progress.match(), commit_)».value());", "commit_"),
    ("a new leader drops what is not committed", LEADER, "«term_start_ = next(log_.last().index)»;",
     "(void)(log_.last().index > commit_ && cut_from(next(commit_))), term_start_ = next(log_.last().index)"),
    ("a late flush vouches for what was cut off meanwhile", TAIL, "«under_way_ = std::min(under_way_, before->index)»;",
     "under_way_"),
    ("a snapshot replaces acknowledged records", RAFT, "«ours && ours->digest == start.digest»", "false"),
    ("hands out records before they are committed", RAFT, "upto = «std::min(commit_, log_.persisted())»;",
     "log_.persisted()"),
    # membership
    ("changes the membership twice at once", CHANGE, "«membership_.index() > commit_»", "false"),
    ("changes the membership before its term's first commit", CHANGE, "«!own_term_committed()»", "false"),
    ("keeps the membership of a record that was cut off", FOLLOWER, "«membership_.cut_from(index)»;", "false"),
    # a forced new cluster
    ("counts on in the terms of the old cluster", RAFT, "hard_.term = «next_epoch(std::max(hard_.term, replaced))»;",
     "next(hard_.term)"),
    ("joins a new cluster with the log of the old one", NEW_CLUSTER,
     "if («epoch_of(message.term()) > epoch_of(term()) && !is_newcomer()»)", "false"),
    ("stands for election in a cluster that was replaced", RAFT, "if («replaced_in() != Term{}») return false;",
     "false"),
    # reads
    ("reads without confirming its lead", READ, "«tally(membership_.now().voters(), reads_.heard) == Tally::won»",
     "true"),
    ("reads before its term's first commit", READ, "if («!own_term_committed()»", "false"),
    # the host
    ("goes on after a failed flush", HOST, "if («!written») return written;", "false"),
    ("reads before the barrier is folded", HOST, "«when_folded_.begin()->first <= registers_.index»", "true"),
    ("cuts off a damaged end and goes on", HOST, "recovered = «raft::recover(disk_, reader_, registers_.index)»;",
     CUT_OFF_THE_DAMAGE),
    ("a snapshot forgets which commands were done", HOST, "    «registers_ = picture->registers»;\n  }\n  return",
     "registers_ = picture->registers, registers_.outcomes.clear(), registers_"),
    ("does a repeated command twice", REGISTERS, "if («first»)", "true"),
]

# Seeds meet these too seldom to wait for: the tests that build the paper's situations by hand are to notice them.
BY_HAND = {
    "counts its own vote before it is durable",
    "commits records of earlier terms by counting",
    "follows the leader's commit index further than it matches",
    "a snapshot replaces acknowledged records",
    "changes the membership before its term's first commit",
}


def mutated(path, source):
    """The source with every mutant of this file in it. Mutants of one expression become one chain."""
    places = {}
    for number, (name, file, text, broken) in enumerate(MUTANTS, 1):
        if file != path:
            continue
        before, rest = text.split("«")
        expression, after = rest.split("»")
        whole = before + expression + after
        if source.count(whole) != 1:
            sys.exit("mutants.py: '%s' stands %d times in %s (%s)" % (whole, source.count(whole), path, name))
        begin = source.index(whole) + len(before)
        places.setdefault((begin, begin + len(expression)), []).append((number, broken))
    for (begin, end), mutants in sorted(places.items(), reverse=True):
        text = "(%s)" % source[begin:end]
        for number, broken in mutants:
            text = "(::skein::sim::mutant == %d ? (%s) : %s)" % (number, broken, text)
        source = source[:begin] + text + source[end:]
    return "namespace skein::sim { extern int mutant; }\n" + source


def main():
    files = sorted({file for _, file, _, _ in MUTANTS})
    if sys.argv[1:] == ["--files"]:
        return print(";".join(files), end="")
    root, out = sys.argv[1:]
    for path in files:
        with open(os.path.join(root, path), encoding="utf-8") as file:
            source = file.read()
        os.makedirs(os.path.dirname(os.path.join(out, path)), exist_ok=True)
        with open(os.path.join(out, path), "w", encoding="utf-8") as file:
            file.write(mutated(path, source))
    with open(os.path.join(out, "mutants.inc"), "w", encoding="utf-8") as file:
        file.writelines('{"%s", %s},\n' % (name, str(name in BY_HAND).lower()) for name, _, _, _ in MUTANTS)


if __name__ == "__main__":
    main()
