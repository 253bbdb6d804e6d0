using System.Text;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// Bundles the web UI's JavaScript modules into one script, without comments or indentation. The bundle takes one request, and is a third
/// smaller than the individually compressed files. Each module becomes a function that runs on first import.
/// </summary>
/// <remarks>
/// The linker is line based, and supports only the forms that the UI uses: <c>import { a, b as c } from './x.js';</c>, <c>import
/// './x.js';</c>, <c>import(…)</c>, and <c>export</c> before a single constant, function or class. Multi-line strings and circular imports
/// are not supported.
/// </remarks>
internal static class ModuleLinker
{
    private const string Loader = """
        const $modules = {}, $exports = {};
        export function $use(from, path) {
          const name = new URL(path, `file:///${from}`).pathname.slice(1);
          return $exports[name] ??= $modules[name]();
        }

        """;

    private static readonly string[] s_exported = ["const ", "function ", "async function ", "class "];

    /// <param name="modules">The module sources, keyed by path.</param>
    /// <param name="entry">The entry module. Only this module may use top-level await.</param>
    /// <exception cref="InvalidDataException">A module uses an unsupported form of import or export.</exception>
    public static string Link(IEnumerable<KeyValuePair<string, string>> modules, string entry)
    {
        var script = new StringBuilder(Loader);
        foreach ((string path, string text) in modules.OrderBy(module => module.Key == entry))
        {
            var exports = new List<string>();
            string body = string.Join('\n', CodeLines(text).Select(line => Rewrite(line, path, exports)));
            script.Append(path == entry
                ? $"{{\n{body}\n}}\n"
                : $"$modules['{path}'] = () => {{\n{body}\nreturn {{ {string.Join(", ", exports)} }};\n}};\n");
        }

        return script.ToString();
    }

    /// <summary>Returns the lines of a module, without indentation or comments that start a line.</summary>
    private static IEnumerable<string> CodeLines(string text)
    {
        bool isComment = false;
        foreach (string whole in text.Split('\n', StringSplitOptions.TrimEntries))
        {
            string line = whole;
            if (isComment || line.StartsWith("/*", StringComparison.Ordinal))
            {
                int end = line.IndexOf("*/", StringComparison.Ordinal);
                isComment = end < 0;
                line = isComment ? "" : line[(end + 2)..].TrimStart();
            }

            if (line.Length > 0 && !line.StartsWith("//", StringComparison.Ordinal)) yield return line;
        }
    }

    private static string Rewrite(string line, string path, List<string> exports)
    {
        if (line.StartsWith("import ", StringComparison.Ordinal)) return Import(line, path);
        if (line.StartsWith("export ", StringComparison.Ordinal)) exports.Add(GetName(line = line["export ".Length..], path));
        return line.Replace("import(", $"(async path => $use('{path}', path))(", StringComparison.Ordinal);
    }

    private static string Import(string line, string path) => line["import ".Length..].TrimEnd(';').Split(" from ") switch
    {
        [['\'', ..] source] => $"$use('{path}', {source});",
        [['{', .., '}'] names, string source] =>
            $"const {names.Replace(" as ", ": ", StringComparison.Ordinal)} = $use('{path}', {source});",
        _ => throw new InvalidDataException($"{path}: unknown form of import: {line}"),
    };

    private static string GetName(string declaration, string path) =>
        Array.Find(s_exported, kind => declaration.StartsWith(kind, StringComparison.Ordinal)) is { } kind
            ? declaration[kind.Length..].Split([' ', '('], 2)[0]
            : throw new InvalidDataException($"{path}: unknown form of export: {declaration}");
}
