// SPDX-License-Identifier: GPL-2.0-or-later
// Reads cluster.rng: which attributes and children each element of cluster.conf may have.

/**
 * @typedef {{name: string, required: boolean, old: boolean, help: string, fallback: string, values: string[]}} Attribute
 * @typedef {{attributes: Attribute[], children: {name: string, many: boolean, old: boolean, pattern: Element}[], loose: boolean}} Rule
 */

export class Schema {
  /** @param {string} text */
  constructor(text) {
    const grammar = new DOMParser().parseFromString(text, "application/xml");
    this.defines = new Map([...grammar.querySelectorAll("define")].map((define) => [define.getAttribute("name"), define]));
  }

  /** @param {Element} pattern an <attribute> @param {boolean} required @returns {Attribute} */
  attribute(pattern, required) {
    const type = this.defines.get(pattern.querySelector("ref")?.getAttribute("name") || "") || pattern;
    const [least, most] = ["minInclusive", "maxInclusive"].map((name) => type.querySelector(`param[name=${name}]`)?.textContent);
    return {
      name: pattern.getAttribute("name") || "",
      required: required || pattern.hasAttribute("h:required"),
      old: pattern.hasAttribute("h:old") || pattern.hasAttribute("h:unused"),
      help: type.getAttribute("h:say") || (least && most ? `${least} to ${most}` : ""),
      fallback: pattern.getAttribute("h:default") || "",
      values: [...type.querySelectorAll("value")].map((value) => value.textContent || ""),
    };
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
    const pattern = element.parentElement
      ? this.ruleOf(element.parentElement).children.find(({ name }) => name === element.tagName)?.pattern
      : this.defines.get("cluster")?.querySelector("element");
    /** @type {Rule} */
    const rule = { attributes: [], children: [], loose: !pattern };
    return pattern ? this.collect(pattern, rule, true, false) : rule;
  }
}
