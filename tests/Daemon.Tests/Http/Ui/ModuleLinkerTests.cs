using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Http.Ui;

namespace Consul.Fast.Daemon.Tests.Http.Ui;

public sealed partial class ModuleLinkerTests
{
    [Fact]
    public void Modules_become_functions_and_the_entry_comes_last()
    {
        string script = ModuleLinker.Link(
            [
                new("app.js", "import { a, b as c } from './x/y.js';\nimport './x/y.js';\nawait import(a);\n"),
                new("x/y.js", "// About it.\n/**\n * More.\n */\nexport const a = 'http://a';\n\nexport async function b() {\n  /** Why. */ go();\n}\n"),
            ],
            "app.js");
        Assert.EndsWith(
            """
            $modules['x/y.js'] = () => {
            const a = 'http://a';
            async function b() {
            go();
            }
            return { a, b };
            };
            {
            const { a, b: c } = $use('app.js', './x/y.js');
            $use('app.js', './x/y.js');
            await (async path => $use('app.js', path))(a);
            }

            """,
            script,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("export let a = 1;")]
    [InlineData("export default a;")]
    [InlineData("export { a };")]
    [InlineData("import * as all from './x.js';")]
    [InlineData("import a from './x.js';")]
    [InlineData("import {\na } from './x.js';")]
    public void Unsupported_import_and_export_forms_are_rejected(string module) => Assert.StartsWith(
        "a.js: unknown form", Assert.Throws<InvalidDataException>(() => ModuleLinker.Link([new("a.js", module)], "a.js")).Message,
        StringComparison.Ordinal);

    /// <summary>Checks the constraints that the linker cannot detect itself.</summary>
    [Fact]
    public void Ui_has_no_multiline_template_literals_or_circular_imports()
    {
        Dictionary<string, string> modules = Directory
            .EnumerateFiles(Path.Combine(Checkout.Root(), "src", "Daemon", "Ui"), "*.js", SearchOption.AllDirectories)
            .ToDictionary(static path => path, File.ReadAllText);
        Assert.All(modules.Values.SelectMany(static text => text.Split('\n')), static line => Assert.Equal(0, line.Count('`') % 2));
        while (modules.Keys.Where(path => !GetImports(path).Any(modules.ContainsKey)).ToArray() is [_, ..] leaves)
        {
            foreach (string leaf in leaves) modules.Remove(leaf);
        }

        Assert.Empty(modules.Keys);

        IEnumerable<string> GetImports(string path) =>
            Import().Matches(modules[path]).Select(match => Path.GetFullPath(match.Groups[1].Value, Path.GetDirectoryName(path)!));
    }

    [GeneratedRegex("^import .*'(.*)';$", RegexOptions.Multiline)]
    private static partial Regex Import();
}
