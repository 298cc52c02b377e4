/* Tells the language of a value, and finds its first syntax error. */
import { Mistake, Scanner } from "./scanner.js";
import { checkHcl } from "./syntax_hcl.js";
import { checkJson } from "./syntax_json.js";
import { checkProperties } from "./syntax_properties.js";
import { checkToml } from "./syntax_toml.js";
import { checkXml } from "./syntax_xml.js";
import { checkYaml } from "./syntax_yaml.js";
import { t } from "./text.js";

export const LANGUAGES = ["text", "json", "yaml", "hcl", "toml", "xml", "properties"];

const CHECKS = { json: checkJson, yaml: checkYaml, hcl: checkHcl, toml: checkToml, xml: checkXml, properties: checkProperties };

const ENDINGS = [
	["json", /\.json$/i],
	["yaml", /\.ya?ml$/i],
	["hcl", /\.(hcl|tf|tfvars|nomad)$/i],
	["toml", /\.toml$/i],
	["xml", /\.xml$/i],
	["properties", /\.properties$/i],
	["text", /\.(txt|md|ini|env|sh|pem|c?tm?pl)$/i],
];

/*
 * Returns null, or the first error as { line, column, message }. Both count
 * from 1. An empty value is valid in every language.
 */
export function check(language, text) {
	if (!CHECKS[language] || text.trim() === "")
		return null;
	const scanner = new Scanner(text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n"));
	const problem = (at, message) => {
		const lines = scanner.text.slice(0, at).split("\n");

		return { line: lines.length, column: lines.at(-1).length + 1, message };
	};

	try {
		CHECKS[language](scanner);
		return null;
	} catch (error) {
		if (error instanceof Mistake)
			return problem(error.at, error.message);
		/* A full stack has a different name in Firefox. */
		if (["RangeError", "InternalError"].includes(error.name))
			return problem(scanner.at, t("nested too deeply", "嵌套过深"));
		throw error;
	}
}

/*
 * Returns one of LANGUAGES, by the ending of the name or else by the text.
 * Many formats resemble each other, so a text with only a hint of one must
 * also pass its check.
 */
export function guess(name, text) {
	const ending = ENDINGS.find(([, pattern]) => pattern.test(name));
	const head = text.slice(0, 4096).replace(/^\s*(#|\/\/).*/gm, "").trimStart();

	if (ending)
		return ending[0];
	if (/^(\{\s*["}]|\[\s*["{])/.test(head) || (head[0] === "[" && !check("json", text)))
		return "json";
	if (/^[\w-]+(( +"[^"\n]*")+ *\{| *\{\s*[\w-]+ *=)/.test(head))
		return "hcl";
	if (/^(---|[\w.-]+:([^\S\r\n].*)?)\r?\n\s*(-|[\w.-]+:)\s/.test(head))
		return "yaml";
	if (/^[\w-]+( += +["[{]|( +"[^"\n]*")* *\{)/m.test(head) && !check("hcl", text))
		return "hcl";
	if (/^(---|-|[\p{L}\w.-]+:)\s/mu.test(head) && !check("yaml", text))
		return "yaml";
	if (head.startsWith("<?xml") || head[0] === "<" && !check("xml", text))
		return "xml";
	if (/^\[/m.test(head) && /^[\w.-]+ *= *["']/m.test(head) && !check("toml", text))
		return "toml";
	if (/^[\w-]+(\.[\w-]+)+ *=/.test(head) && !check("properties", text))
		return "properties";
	return "text";
}
