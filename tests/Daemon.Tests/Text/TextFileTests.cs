using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Acl.Rules;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Tests.Text;

/// <summary>User-supplied files have the same meaning in every supported encoding, and no line ending hides a part of them.</summary>
public sealed class TextFileTests : IDisposable
{
    private const string AclConfig = "# ACLs\ndata_dir = \"/tmp/x\"\nacl {\n  // deny by default\n  enabled = true\n}\n";

    private static readonly Func<string, byte[]>[] s_encoders =
    [
        static text => Encoding.UTF8.GetBytes("\ufeff" + text),
        static text => Encoding.Unicode.GetBytes("\ufeff" + text),
        static text => Encoding.BigEndianUnicode.GetBytes("\ufeff" + text),
        static text => Encoding.UTF32.GetBytes("\ufeff" + text),
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Config_file_enables_acls_in_every_encoding() =>
        Assert.All(s_encoders, encode => Assert.True(Load(encode(AclConfig)).Acl.Enabled));

    [Theory]
    [InlineData("# ACLs\rdata_dir = \"/tmp/x\"\racl {\r  // deny by default\r  enabled = true\r}\r")]
    [InlineData("# ACLs\rdata_dir = \"/tmp/x\"\racl { enabled = true }\r\n")]
    [InlineData("data_dir = \"/tmp/x\"\n# ACLs\racl { enabled = true }\nlog_level = \"info\"\n")]
    [InlineData("data_dir = \"/tmp/x\"\r\n// ACLs\r\nacl { enabled = true }\r\n")]
    public void Comment_does_not_hide_settings_with_mixed_line_endings(string text) =>
        Assert.True(Load(Encoding.UTF8.GetBytes(text)).Acl.Enabled);

    [Fact]
    public void Rules_that_a_comment_hides_after_a_cr_keep_their_meaning_and_cause_a_warning()
    {
        const string Rules = "# keys\rkey_prefix \"\" { policy = \"write\" }\r\noperator = \"read\"\r\n";
        Assert.Equal(["operator"], RulesText.Read(Rules).Select(static item => item.Keys[0]));
        Assert.Contains("a CR does not end a comment", Assert.Single(Review(Rules)), StringComparison.Ordinal);
        Assert.Empty(Review(Rules.ReplaceLineEndings("\r\n")));

        static IReadOnlyList<string> Review(string rules) => RulesReview.Run(rules, AccessRules.CurrentSyntax, isStored: false).Warnings;
    }

    [Theory]
    [InlineData("acl policy create -name p -rules @FILE")]
    [InlineData("acl policy create -name p -rules -")]
    [InlineData("acl policy update -id 11111111-2222-3333-4444-555555555555 -rules @FILE")]
    [InlineData("acl translate-rules @FILE")]
    [InlineData("acl role create -name r -templated-policy-file FILE")]
    public async Task Command_rejects_rules_that_a_comment_hides_after_a_cr(string command)
    {
        using var agent = new StubAgent();
        CliRun run = await RunAsync(agent, command, "# keys\rkey \"a\" { policy = \"deny\" }\r"u8.ToArray());
        Assert.Equal(1, run.Exit);
        Assert.Contains("a CR does not end a comment", run.Error, StringComparison.Ordinal);
        Assert.Empty(agent.Requests);
    }

    [Theory]
    [InlineData("636166e90a")]
    [InlineData("efbbbf636166e90a")]
    [InlineData("636166c3")]
    public void Invalid_utf8_is_an_error_also_after_a_mark_or_at_the_end(string hex) =>
        Assert.Equal(TextFile.NotUtf8, Assert.Throws<IOException>(() => TextFile.Read(Save(Convert.FromHexString(hex)))).Message);

    [Fact]
    public void Utf16_without_a_mark_is_an_error() => Assert.All(
        [Encoding.Unicode, Encoding.BigEndianUnicode],
        encoding => Assert.StartsWith(
            "failed to parse", Assert.Throws<ConfigException>(() => Load(encoding.GetBytes(AclConfig))).Message, StringComparison.Ordinal));

    [Fact]
    public void Crlf_and_a_cr_inside_a_value_are_preserved()
    {
        const string Text = "a = \"x\ry\"\r\nb = 1\r\n";
        Assert.Equal(Text, TextFile.Read(Save(Encoding.UTF8.GetBytes(Text))));
    }

    [Theory]
    [InlineData("acl policy create -name p -rules @FILE", "# c\nkey \"café\" {\n policy = \"deny\"\n}\n")]
    [InlineData("acl policy create -name p -rules -", "# c\noperator = \"read\"\n")]
    [InlineData("acl bootstrap FILE", "secret\n")]
    [InlineData("acl set-agent-token agent @FILE", "secret\n")]
    [InlineData("acl auth-method create -name m -type jwt -config @FILE", "{\n\"BoundIssuer\": \"café\"\n}\n")]
    [InlineData("intention create -file FILE", "{\n\"SourceName\": \"a\", \"DestinationName\": \"b\", \"Action\": \"deny\"\n}\n")]
    [InlineData("intention create -file -", "{\n\"SourceName\": \"a\", \"DestinationName\": \"b\", \"Action\": \"deny\"\n}\n")]
    [InlineData("connect ca set-config -config-file FILE", "{\n\"Provider\": \"consul\"\n}\n")]
    [InlineData("config write FILE", "# c\nKind = \"service-defaults\"\nName = \"web\"\n")]
    [InlineData("config write -", "# c\nKind = \"service-defaults\"\nName = \"web\"\n")]
    [InlineData("services register FILE", "# c\nservice {\n name = \"web\"\n}\n")]
    [InlineData("kv import @FILE", "[\n{\"key\": \"café\", \"value\": \"YQ==\"}\n]\n")]
    [InlineData("login -method m -token-sink-file FILE.sink -bearer-token-file FILE", "a.b.c\n")]
    [InlineData("kv put -token-file FILE k v", "secret\n")]
    public async Task Command_sends_the_same_requests_for_every_encoding(string command, string text)
    {
        using var agent = new StubAgent { Otherwise = (500, "stub") };
        await RunAsync(agent, command, Encoding.UTF8.GetBytes(text));
        string[] expected = [.. agent.Requests];
        Assert.NotEmpty(expected);
        foreach (Func<string, byte[]> encode in s_encoders)
        {
            agent.Requests.Clear();
            await RunAsync(agent, command, encode(text));
            Assert.Equal(expected, agent.Requests);
        }

        CliRun rejected = await RunAsync(agent, command, Encoding.Latin1.GetBytes("\n café"));
        Assert.Equal(1, rejected.Exit);
        Assert.Contains(TextFile.NotUtf8, rejected.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("acl auth-method create -name m -type jwt -config @FILE")]
    [InlineData("intention create -file FILE")]
    [InlineData("connect ca set-config -config-file FILE")]
    public async Task Json_error_names_line_and_column(string command)
    {
        using var agent = new StubAgent();
        CliRun run = await RunAsync(agent, command, "{\n\"a\": 1,\n}\n"u8.ToArray());
        Assert.Contains("line 3, column 1: trailing comma before", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv put k @FILE")]
    [InlineData("kv put k -")]
    public async Task Raw_values_are_not_decoded(string command)
    {
        using var agent = new StubAgent { Otherwise = (200, "true") };
        await RunAsync(agent, command, "a\0b\rc"u8.ToArray());
        Assert.Equal("PUT /v1/kv/k a\0b\rc", Assert.Single(agent.Requests));
    }

    private Task<CliRun> RunAsync(StubAgent agent, string command, byte[] content)
    {
        string file = Save(content);
        string[] args = [.. command.Split(' ').Select(word => word.Replace("FILE", file, StringComparison.Ordinal))];
        return CliRun.Create(args, new() { ["CONSUL_HTTP_ADDR"] = agent.Address }, content);
    }

    private AgentConfig Load(byte[] content) => new ConfigSetup().Load($"-config-file={Save(content)}").Config;

    private string Save(byte[] content)
    {
        string file = Path.Combine(_folder.FullName, "input.hcl");
        File.WriteAllBytes(file, content);
        return file;
    }
}
