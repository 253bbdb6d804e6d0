using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Text;

/// <summary>Names cannot change a shell command, add a log line or a table row, or control a terminal.</summary>
public sealed partial class QuotingTests
{
    private const string Name = "a\nforged\u001b[2J\u009b\u202e";
    private const string Escaped = @"a\nforged\x1b[2J\u009b\u202e";

    [Theory]
    [InlineData("web-1.dc1")]
    [InlineData("")]
    [InlineData("web;echo ran;:")]
    [InlineData("$(echo ran) `echo ran` $HOME * ~ {a,b} !! # \"")]
    [InlineData(@"a\';echo ran;#")]
    [InlineData("é\n\t';echo ran;\\\u001b\u202e7")]
    public async Task Shell_reads_a_quoted_value_as_one_word(string value)
    {
        string command = ShellText.Command($"printf '%s|' {value}");
        Assert.DoesNotContain(command, TerminalText.IsControl);
        Assert.Equal([value], await RunInShellAsync(command));
    }

    [Fact]
    public async Task Nul_does_not_shorten_a_name() =>
        Assert.Equal(["web\ufffdx"], await RunInShellAsync(ShellText.Command($"printf '%s|' {"web\0x"}")));

    [Fact]
    public async Task Doctor_commands_receive_names_unchanged()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/internal/ui/nodes?stale=", """
            [{"Node":"-prune","Services":[{"ID":"a","Service":"a"}],"Checks":[{"CheckID":"serfHealth","Status":"critical"}]},
            {"Node":"n2","Address":"::1","Services":[{"ID":"web","Service":"web;echo ran;:"},{"ID":"x\n$ echo ran","Service":"x"}],"Checks":[
              {"CheckID":"c","Status":"critical","ServiceID":"web","Output":"\u001b[2Jdown"},
              {"CheckID":"_service_maintenance:x","Status":"critical","ServiceID":"x\n$ echo ran"}]},
            {"Node":"it's \"old\"","Services":[{"ID":"b","Service":"b"}],"Checks":[]}]
            """);
        CliRun run = await agent.Run("doctor");
        Assert.DoesNotContain('\u001b', run.Out);
        IEnumerable<string> commands = run.Out.Split('\n', StringSplitOptions.TrimEntries)
            .Where(static line => line.StartsWith("$ ", StringComparison.Ordinal)).Select(static line => "printf '%s|' " + line[2..]);
        Assert.Equal(
            [
                "curl", $"http://{agent.Address}/v1/health/service/a?pretty=",
                "curl", $"http://{agent.Address}/v1/health/service/web;echo%20ran;:?pretty=",
                "curl", $"http://{agent.Address}/v1/catalog/node/it%27s%20%22old%22?pretty=",
                "curl", $"http://{agent.Address}/v1/health/node/-prune?pretty=",
                "consul-fast", "maint", "-disable", "-service=x\n$ echo ran",
            ],
            await RunInShellAsync(string.Join('\n', commands)));
    }

    [Fact]
    public async Task Log_event_is_one_line_for_outputs_and_monitors()
    {
        using var output = new MemoryStream();
        byte[]? monitored, json;
        await using (AgentLogging logging = AgentLogging.Create(new LoggingConfig(), output))
        {
            using LogSubscription monitor = logging.Subscribe(LogLevel.Information, json: false);
            using LogSubscription jsonMonitor = logging.Subscribe(LogLevel.Information, json: true);
            LogNames(logging.CreateLogger("agent"), new IOException(Name), Name, [Name]);
            Assert.True(monitor.Lines.TryRead(out monitored));
            Assert.True(jsonMonitor.Lines.TryRead(out json));
        }

        Assert.EndsWith(
            $"agent: Node {Escaped} failed: tags=[\"{Escaped}\"] error=\"{Escaped}\"\n", Encoding.UTF8.GetString(monitored), StringComparison.Ordinal);
        Assert.Equal(monitored, output.ToArray());
        Assert.Equal(json.Length - 1, json.AsSpan().IndexOfAnyInRange((byte)0, (byte)0x1f));
        Assert.Equal(Name, JsonElement.Parse(json).GetProperty("tags")[0].GetString());
    }

    [Fact]
    public void Table_cells_are_escaped_before_alignment() =>
        Assert.Equal("a\\nb  1\nc     \\x1b", TextTable.Columns([["a\nb", "1"], ["c", "\u001b"]]));

    [Theory]
    [InlineData("catalog services", """{NAME:[]}""")]
    [InlineData("catalog services -tags", """{"web":[NAME]}""")]
    [InlineData("catalog nodes", """[{"Node":NAME}]""")]
    [InlineData("catalog datacenters", "[NAME]")]
    [InlineData("config list -kind service-defaults", """[{"Name":NAME}]""")]
    [InlineData("intention match web", """{"web":[{"SourceName":NAME}]}""")]
    [InlineData("acl token list", """[{"Description":NAME}]""")]
    [InlineData("acl auth-method list", """[{"Description":NAME}]""")]
    [InlineData("acl binding-rule list", """[{"Selector":NAME}]""")]
    [InlineData("info", """{"Stats":{"catalog_refuses":{NAME:""}}}""")]
    [InlineData("kv get -detailed k", """[{"Key":NAME}]""")]
    public async Task Command_escapes_names(string command, string response)
    {
        using var agent = new StubAgent { Otherwise = (200, response.Replace("NAME", JsonSerializer.Serialize(Name), StringComparison.Ordinal)) };
        Assert.Contains(Escaped, (await agent.Run(command.Split(' '))).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Error_texts_and_remote_logs_are_escaped()
    {
        using var failing = new StubAgent { Otherwise = (500, "\u001b[2J\r") };
        Assert.Contains(@"(\x1b[2J\r)", (await failing.Run("members")).Error, StringComparison.Ordinal);
        using var logging = new StubAgent { Otherwise = (200, "\u001b[2J\n") };
        Assert.StartsWith("\\x1b[2J\n", (await logging.Run("monitor")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Redirected_keys_and_values_are_unchanged()
    {
        using var agent = new StubAgent { Otherwise = (200, """[{"Key":"a\u001b\n","Value":"Gw0A/w=="}]""") };
        Assert.Equal("a\u001b\n:\u001b\r\0\u00ff\n", (await agent.Run("kv", "get", "-recurse")).Out);
    }

    [Theory]
    [InlineData(false, "\"\u007f\u009b\u202e\"")]
    [InlineData(true, @"""\u007f\u009b\u202e""")]
    public void Json_is_unchanged_when_redirected_and_equivalent_on_a_terminal(bool isTerminal, string expected)
    {
        using var target = new StringWriter();
        using var writer = new TerminalWriter(target, isTerminal);
        writer.Write("[\r\n\t" + CliJson.Text(static json => json.WriteStringValue("\u007f\u009b\u202e")));
        Assert.Equal("[\r\n\t" + expected, target.ToString());
    }

    /// <summary>Runs a script that prints words, each followed by a vertical bar.</summary>
    private static async Task<string[]> RunInShellAsync(string script)
    {
        var start = new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardOutput = true, StandardOutputEncoding = Encoding.UTF8 };
        using Process shell = Process.Start(start)!;
        string output = await shell.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1));
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
        return output.Split('|')[..^1];
    }

    [LoggerMessage(1, LogLevel.Warning, "Node {Node} failed: tags={Tags}")]
    private static partial void LogNames(ILogger logger, Exception exception, string node, string[] tags);
}
