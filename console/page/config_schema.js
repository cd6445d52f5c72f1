// SPDX-License-Identifier: GPL-2.0-or-later
// Reads cluster.rng: which attributes and children each element of cluster.conf may have.

/**
 * @typedef {{name: string, required: boolean, old: boolean, secret: boolean, help: string, range: string, fallback: string,
 *   values: string[], flag?: boolean, locked?: boolean, caution?: string, meansEmpty?: string[]}} Attribute
 * @typedef {{attributes: Attribute[], children: {name: string, many: boolean, old: boolean, pattern: Element}[], loose: boolean}} Rule
 */

export class Schema {
  /** @param {{rng: string, secrets: Record<string, string[]>, resource_types: string[]}} answer of /api/config/schema */
  constructor({ rng, secrets, resource_types: installed }) {
    const grammar = new DOMParser().parseFromString(rng, "application/xml");
    const listed = [...grammar.querySelectorAll("element")].map((element) => element.getAttribute("name"));
    this.secrets = secrets;
    /** The resource types that only a site's own agents define. */
    this.siteTypes = installed.filter((type) => !listed.includes(type) && /^[A-Za-z_][\w.-]*$/.test(type));
    this.defines = new Map([...grammar.querySelectorAll("define")].map((define) => [define.getAttribute("name"), define]));
  }

  /** @param {Element} pattern an <attribute> @param {boolean} required @returns {Attribute} */
  attribute(pattern, required) {
    const type = this.defines.get(pattern.querySelector("ref")?.getAttribute("name") || "") || pattern;
    const [least, most] = ["minInclusive", "maxInclusive"].map((bound) => type.querySelector(`param[name=${bound}]`)?.textContent);
    const name = pattern.getAttribute("name") || "";
    return {
      name,
      required: required || pattern.hasAttribute("h:required"),
      old: pattern.hasAttribute("h:old") || pattern.hasAttribute("h:unused"),
      secret: Boolean(this.secrets[pattern.closest("define")?.getAttribute("name") || ""]?.includes(name)),
      help: pattern.getAttribute("h:help") || "",
      range: type.getAttribute("h:say") || (least && most ? `${least} to ${most}` : ""),
      flag: ["flag", "yes-no"].includes(type.getAttribute("name") || ""),
      fallback: pattern.getAttribute("h:default") || "",
      values: [...type.querySelectorAll("value")].map((value) => value.textContent || ""),
    };
  }

  /**
   * A site's resource has what all resources have. <ocf> has just that, and the names of its agent.
   * @param {Rule} rule
   */
  addSiteTypes(rule) {
    const pattern = this.defines.get("res-ocf")?.querySelector("element");
    if (pattern) rule.children.push(...this.siteTypes.map((name) => ({ name, many: true, old: false, pattern })));
  }

  /** @param {Element} element */
  isResource(element) {
    return Boolean(this.patternOf(element)?.hasAttribute("h:primary"));
  }

  /** @param {Element} element @returns {Element | null | undefined} */
  patternOf(element) {
    return element.parentElement
      ? this.ruleOf(element.parentElement).children.find(({ name }) => name === element.tagName)?.pattern
      : this.defines.get("cluster")?.querySelector("element");
  }

  /** @param {Element} pattern @param {Rule} rule @param {boolean} required @param {boolean} many */
  collect(pattern, rule, required, many) {
    for (const part of pattern.children) {
      const name = part.getAttribute("name");
      const kind = part.localName;
      if (kind === "attribute") {
        if (name) rule.attributes.push(this.attribute(part, required));
        else rule.loose = true;
      } else if (kind === "element") {
        if (name) rule.children.push({ name, many, old: part.hasAttribute("h:old"), pattern: part });
      } else {
        this.collect(kind === "ref" && this.defines.get(name) || part, rule,
          required && !["optional", "zeroOrMore", "choice"].includes(kind), many || kind.endsWith("OrMore"));
        if (kind === "ref" && name === "any-resource") this.addSiteTypes(rule);
      }
    }
    return rule;
  }

  /**
   * The rule for an element of cluster.conf. One that the schema does not know takes any attribute.
   * @param {Element} element
   * @returns {Rule}
   */
  ruleOf(element) {
    const pattern = this.patternOf(element);
    /** @type {Rule} */
    const rule = { attributes: [], children: [], loose: !pattern };
    if (pattern) this.collect(pattern, rule, true, false);
    if (this.siteTypes.includes(element.tagName)) rule.attributes = rule.attributes.filter(({ name }) => /^(ref$|__)/.test(name));
    return rule;
  }
}
