using Consul.Fast.Daemon.Config;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>
/// Checks that files produced by editors, shells and templates are either parsed, or rejected with the position and a fix.
/// </summary>
public sealed class SavedFileTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Vectors", "saved");

    public static TheoryData<string, string> Files
    {
        get
        {
            var files = new TheoryData<string, string>();
            foreach (string[] row in File.ReadLines(Path.Combine(Folder, "expected.tsv")).Select(static line => line.Split('\t'))) files.Add(row[0], row[1]);
            return files;
        }
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void File_is_parsed_or_rejected_with_a_helpful_message(string name, string expected)
    {
        string flag = $"-config-file={Path.Combine(Folder, name)}";
        if (expected != "valid")
        {
            Assert.Contains(expected, Assert.Throws<ConfigException>(() => new ConfigSetup().Load(flag)).Message, StringComparison.Ordinal);
            return;
        }

        AgentConfig config = new ConfigSetup().Load(flag).Config;
        Assert.Equal(("/tmp/x", "host", "dc1", 8500), (config.Node.DataDir, config.Node.Name, config.Node.Datacenter, config.Ports.Http));
    }

    [Theory]
    [InlineData("{\"a\":\"é\", 'b':1}", "line 1, column 11: strings must use double quotes (\"), not '")]
    [InlineData("{\n  “a”:1}", "line 2, column 3: strings must use straight double quotes (\"), not “")]
    [InlineData("{\"a\":1\n \"b\":2}", "line 2, column 2: a comma is missing before \"")]
    [InlineData("{\"a\"=1}", "line 1, column 5: expected a colon between key and value, not =")]
    [InlineData("{\"a\":\u00a01}", "line 1, column 6: special whitespace (U+00A0); use a regular space")]
    [InlineData("{\"a\":\"\\ud800\"}", "a string has an unpaired surrogate: \\ud800 to \\udfff must come in pairs")]
    [InlineData("{\"a\":True}", "line 1, column 6: invalid character 'T' looking for beginning of value")]
    public void Json_typo_is_reported_with_its_position(string text, string expected) =>
        Assert.Equal($"failed to parse source: {expected}", ConfigSetup.AssertParseFails(text, json: true));

    [Theory]
    [InlineData("a = “x”", "At 1:5: strings must use straight double quotes (\"), not “")]
    [InlineData("a =\u00a01", "At 1:4: special whitespace (U+00A0); use a regular space")]
    [InlineData("data_dir = \"x\",,", "At 1:16: object expected: IDENT | STRING got: COMMA")]
    public void Hcl_typo_is_reported_with_its_position(string text, string expected) =>
        Assert.Equal($"failed to parse source: {expected}", ConfigSetup.AssertParseFails(text));

    [Theory]
    [InlineData("script", "\"script\" is gone, use \"args\"")]
    [InlineData("intervall", "did you mean interval?")]
    public void Unknown_key_of_a_check_is_explained(string key, string expected) =>
        Assert.Contains($"check.{key} ({expected}", ConfigSetup.AssertParseFails($"check {{ {key} = \"x\" }}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("datadir = \"/x\"", "datadir (did you mean data_dir?)")]
    [InlineData("DataCentre = \"x\"", "DataCentre (did you mean datacenter?)")]
    [InlineData("raft_multiplier = 1", "raft_multiplier (did you mean performance.raft_multiplier?)")]
    [InlineData("recursor = \"8.8.8.8\"", "recursor (use \"recursors\", a list)")]
    [InlineData("service \"web\" { port = 1 }", "service.web (write name = \"web\" inside the block instead)")]
    [InlineData("something_else = 1", "something_else (not known here; it may belong to a newer Consul)\n")]
    public void Unknown_key_is_explained(string hcl, string expected) =>
        Assert.Contains($"invalid config key {expected}", ConfigSetup.AssertParseFails(hcl), StringComparison.Ordinal);
}
