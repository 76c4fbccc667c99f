// Whether records are covered by a signed head of the log, by whose keys, and the claim that proves it to others.
import { Fragment, Trouble, h, useData, useTick, withQuery } from "./base.js";

function Signers({ head }) {
  return h("ul", null, head.signers.map((signer) => h("li", { key: signer.key + signer.name }, signer.name, " ",
    h("span", { className: "quiet" }, "key ", h("code", null, signer.key)))));
}

// `of`: "record/12" or "task/<id>". `indexes`: of the records to prove. `name`: of the object, for `skein log prove`, which
// proves the present state only.
export function Proof({ of, indexes, name, at }) {
  const newest = Math.max(...indexes);
  const { data: head, error } = useData("data/head", `${newest} ${useTick(3)}`);  // signing adds no record
  const file = `claim-${name}.json`;
  const covered = head && newest <= head.records;
  return h(Fragment, null, h("h2", null, "Proof"), h(Trouble, { error }),
    covered && h(Fragment, null,
      h("p", null, `Covered by a signed head of the log with ${head.records} records. ` +
        `${head.signers.length} of ${head.voters} managers have signed it:`),
      h(Signers, { head }),
      h("p", null, h("a", { href: withQuery("data/claim/" + of, { at }), download: file }, "Download the claim"),
        " and check it on any machine: ", h("code", null, "skein log check " + file))),
    head && !covered && h("p", null, "Not covered by a signed head of the log yet. ",
      head.records > 0 && `The last one has ${head.records} records. `, h("code", null, "skein log prove"), " has the managers sign a new one."),
    !at && h("p", { className: "quiet" }, "In a terminal: ", h("code", null, `skein log prove ${name} > ${file}`)));
}
