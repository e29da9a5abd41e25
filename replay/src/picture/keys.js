// Keys and clicks, and the state in which the page opens.
const hasPassing = byId("passing").hasChildNodes();
const goTo = (name) => {
  if (name === "passing" && !hasPassing) return;
  showView(name);
  choose(name === "chart" && !sign(chosen) ? order[Number(slider.value)] : chosen, true);
};

const hasPrinted = all.some((step) => step.printed);
const togglePrinted = () => {
  if (!hasPrinted) return;
  kindFilter.value = kindFilter.value === PRINTED && view === "list" ? "" : PRINTED;
  goTo("list");
};

const keys = {
  ArrowDown: (event) => walk(1, event.shiftKey),
  ArrowUp: (event) => walk(-1, event.shiftKey),
  ArrowLeft: back,
  ArrowRight: forth,
  Home: () => choose(visible()[0]?.number, true),
  End: () => choose(visible().at(-1)?.number, true),
  Enter: () => panel.focus(),
  Escape: () => sign(chosen)?.focus(),
  c: onlyChain,
  v: violation,
  d: () => goTo("chart"),
  l: () => goTo("list"),
  p: () => goTo("passing"),
  o: togglePrinted,
  w: () => whole.click(),
  "/": () => search.select(),
};

document.addEventListener("keydown", (event) => {
  const act = keys[event.key];
  const own = event.target.closest && event.target.closest("button, summary");
  if (event.target === search) {
    if (event.key === "Enter" && !walk(1)) choose(visible()[0]?.number);
    if (event.key === "Escape") search.blur();
    return;
  }
  if (event.target.matches?.("select") || (event.target === slider && event.key.length > 1)) return;
  if (!act || event.ctrlKey || event.altKey || event.metaKey || (own && event.key === "Enter")) return;
  event.preventDefault();
  act(event);
});
document.addEventListener("click", (event) => {
  const at = event.target.closest("[data-entry]");
  if (at) choose(Number(at.dataset.entry), true);
  const button = event.target.closest("[data-view]");
  if (button) goTo(button.dataset.view);
});
slider.addEventListener("input", () => choose(order[Number(slider.value)]));
document.getElementById("show-chain").addEventListener("click", onlyChain);
byId("show-printed").addEventListener("click", togglePrinted);
document.getElementById("go-violation").addEventListener("click", violation);

for (const entry of document.querySelectorAll(".entry")) {
  const step = steps.get(Number(entry.dataset.entry));
  entry.setAttribute("role", "button");
  entry.setAttribute("tabindex", "-1");
  entry.setAttribute("aria-label", step.number + ", " + step.time + ": " + step.sentence);
}
document.querySelector("[data-view=passing]").hidden = !hasPassing;
byId("show-printed").hidden = !hasPrinted;
violation();
