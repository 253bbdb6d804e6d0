using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Replays <c>config</c> commands recorded from Consul against a server with the same state.</summary>
public sealed class ConfigCommandTests : IAsyncLifetime
{
    private static readonly Dictionary<string, string> s_files = new()
    {
        ["sd.hcl"] = "Kind = \"service-defaults\"\nName = \"clisvc\"\nProtocol = \"http\"\n",
        ["sd2.hcl"] = "kind = \"service-defaults\"\nname = \"clisvc\"\nprotocol = \"grpc\"\n",
        ["sr.hcl"] = """
            Kind = "service-router"
            Name = "clisvc"
            Routes = [
              {
                Match { HTTP { PathPrefix = "/a" Methods = ["get"] } }
                Destination { Service = "clisvc" RequestTimeout = "5s" }
              }
            ]
            """,
        ["bad.hcl"] = "Kind = \"service-defaults\"\nName = \"clisvc\"\nFoo = 1\n",
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("config-entries-").FullName;
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(isEmpty: true);
        foreach ((string name, string text) in s_files) await File.WriteAllTextAsync(Path.Combine(_directory, name), text);
    }

    public async ValueTask DisposeAsync()
    {
        Directory.Delete(_directory, recursive: true);
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Output_matches_Consul()
    {
        _server.Raft.LastIndex = 10;
        await WriteAsync("""{"Kind":"proxy-defaults","Name":"global","Config":{"local_connect_timeout_ms":3000},"MeshGateway":{"Mode":"local"}}""");
        foreach (string name in (string[])["api", "fromdc2", "fromdc2b", "web"]) await WriteAsync($$"""{"Kind":"service-defaults","Name":"{{name}}"}""");
        _server.Raft.LastIndex = 77;
        int made = 0;
        foreach (string line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors/mesh/cli.jsonl")))
        {
            using JsonDocument recorded = JsonDocument.Parse(line);
            string[] args = [.. recorded.RootElement.GetProperty("args").EnumerateArray().Select(static word => word.GetString()!)];
            if (args[0] != "config") continue;
            string input = recorded.RootElement.TryGetProperty("stdin", out JsonElement typed) ? typed.GetString()! : "";
            CliRun run = await RunAsync(args, input);
            // Strip the test's temporary directory from paths.
            string error = run.Error.Replace(_directory + Path.DirectorySeparatorChar, "", StringComparison.Ordinal);
            string call = string.Join(' ', args) + input + "\n";
            Assert.Equal(
                call + recorded.RootElement.GetProperty("exit").GetInt32() + recorded.RootElement.GetProperty("stdout").GetString()
                    + recorded.RootElement.GetProperty("stderr").GetString(),
                call + run.Exit + run.Out + error);
            made++;
        }

        Assert.Equal(31, made);
    }

    private Task<CliRun> RunAsync(string[] args, string input) => CliRun.Create(
        [.. args.Select(word => File.Exists(Path.Combine(_directory, word)) || word == "nofile" ? Path.Combine(_directory, word) : word)],
        new() { ["CONSUL_HTTP_ADDR"] = _server.Http.Client.BaseAddress!.ToString() }, Encoding.UTF8.GetBytes(input));

    private async Task WriteAsync(string entry) => Assert.Equal("true", (await _server.PutAsync("/v1/config", entry)).Body.Trim());
}
