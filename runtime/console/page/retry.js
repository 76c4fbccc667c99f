// Loads the page again if one of its first files has not arrived. It needs none of them itself.
function reloadIfBroken() {
  const isWhole = !document.querySelector("#app > .note") && document.styleSheets[0]?.cssRules.length > 0;
  if (!isWhole) fetch("icon.svg").then(() => location.reload(), () => setTimeout(reloadIfBroken, 2000));
}
addEventListener("load", () => setTimeout(reloadIfBroken, 2000));
