using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>
/// Replays the ACL requests recorded from a real Consul server, beginning at its first start. Given the same random IDs, the responses and
/// the Raft commands match byte for byte, except for timestamps.
/// </summary>
public sealed partial class RecordedConversationTests : IAsyncLifetime
{
    /// <summary>Reads of a token or role whose linked object has changed. Consul does not raise their index.</summary>
    private static readonly string[] s_afterLinkChange = ["policies.txt 32"];

    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 12, 18, 15, 14, 24, TimeSpan.Zero));
    private TestAcl _acl = null!;
    private TestServer _server = null!;

    private string ResetFile => Path.Combine(_directory, BootstrapReset.FileName);

    public async ValueTask InitializeAsync()
    {
        _acl = new TestAcl { DataDirectory = _directory };
        _server = await TestServer.StartAsync(new HttpOptions { Acl = new() { Enabled = true, DefaultPolicy = "deny" } }, time: _clock, acl: _acl);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Responses_and_commands_match_a_real_Consul_server()
    {
        _server.Raft.LastIndex = 3;
        var routine = new AclLeaderRoutine(_server.AclContext!, new(), NullLogger.Instance);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();

        _server.Raft.LastIndex = 8;
        await ReplayAsync("bootstrap.txt", number => File.WriteAllTextAsync(ResetFile, number switch { 4 => "1", 5 => "abc", _ => "9\n" }), 4, 5, 6);
        await ReplayAsync("policies.txt");
        await ReplayAsync("tokens.txt", async _ =>
        {
            _clock.Advance(TimeSpan.FromSeconds(61));
            _server.Raft.LastIndex = 29;
            await new ExpiredTokens(_server.AclContext!, NullLogger.Instance).DeleteAsync(default);
        }, 63);
        await ReplayAsync("roles.txt", _ =>
        {
            _acl.Ids.Enqueue("d524614b-f100-df0d-af4d-6f0bcdf2fb07");
            return Task.CompletedTask;
        }, 6);
        _server.Raft.LastIndex = 57;
        await ReplayAsync("legacy.txt", async number =>
        {
            string[] accessors = number == 4 ? ["27f4e0ec-6489-76ca-ae80-3ae5325709f6"]
                : ["915a0d57-247a-c43c-9a0c-d91682d35c0e", "c5145920-55fe-f40a-08bb-335273ebfd11"];
            foreach (string accessor in accessors) _acl.Ids.Enqueue(accessor);
            Assert.Null(await new TokenRenewal(_server.AclContext!, NullLogger.Instance).RenewAsync());
        }, 4, 21);
        await ReplayAsync("authorize.txt");
        CompareCommands();
    }

    /// <param name="before">Reproduces side effects that occurred before the requests with the given numbers.</param>
    private async Task ReplayAsync(string file, Func<int, Task>? before = null, params int[] numbers)
    {
        foreach (RecordedExchange recorded in RecordedExchange.Read(file))
        {
            _clock.Advance(TimeSpan.FromMilliseconds(1));
            _acl.Ids.Clear();
            if (numbers.Contains(recorded.Number)) await before!(recorded.Number);
            // KV authorization is tested elsewhere.
            if (recorded.Target.StartsWith("/v1/kv/", StringComparison.Ordinal)) continue;
            foreach (string id in NewIds(recorded)) _acl.Ids.Enqueue(id);
            Reply reply = await _server.SendAsync(
                new HttpMethod(recorded.Method), recorded.Target, recorded.Body is null ? null : Encoding.UTF8.GetBytes(recorded.Body),
                recorded.Token.Length == 0 ? [] : [("X-Consul-Token", recorded.Token)]);
            string location = $"{file} {recorded.Number}: ";
            Assert.Equal(location + recorded.Status + " " + Shown(recorded.Response), location + reply.Status + " " + Shown(reply.Body));
            foreach ((string name, string value) in recorded.Headers)
            {
                string? actual = name == "Content-Type" ? reply.ContentHeaders.ContentType?.ToString() : reply.Header(name);
                if (name == "X-Consul-Index" && s_afterLinkChange.Contains($"{file} {recorded.Number}"))
                    Assert.True(ulong.Parse(actual!) > ulong.Parse(value), location + actual);
                else Assert.Equal($"{location}{name}: {value}", $"{location}{name}: {actual}");
            }
        }
    }

    /// <summary>Returns the IDs that the recorded server generated for its response, in generation order.</summary>
    private static IEnumerable<string> NewIds(RecordedExchange recorded)
    {
        if (recorded.Method != "PUT" || recorded.Status != 200 || !recorded.Response.StartsWith('{')) return [];
        JsonElement response = JsonElement.Parse(recorded.Response);
        string[] names = response.TryGetProperty("AccessorID", out _) ? ["AccessorID", "SecretID"] : ["ID"];
        return from name in names
               let id = response.GetProperty(name).GetString()!
               where recorded.Body?.Contains($"\"{id}\"", StringComparison.Ordinal) != true && !recorded.Target.Contains(id, StringComparison.Ordinal)
               select id;
    }

    /// <summary>Strips timestamps, and the login tokens, which this replay does not create.</summary>
    private static string Shown(string body)
    {
        string shown = Times().Replace(body, "\"time\"");
        shown = Regex.Replace(shown, @"\(was 59\.\d+s\)", "(was …)");
        return Regex.Replace(shown, @"\{""AccessorID"":""[^{]*(\{[^{}]*\}[^{}]*)*""AuthMethod"":""[^{}]*\},", "");
    }

    private void CompareCommands()
    {
        int compared = 0;
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Vectors/acl/commands.txt"));
        foreach ((string title, string hex) in lines.TakeWhile(static line => !line.StartsWith("# A secondary", StringComparison.Ordinal))
            .Where(static line => line.Length > 0 && (char.IsAsciiDigit(line[0]) || line.StartsWith("H ", StringComparison.Ordinal)))
            .Chunk(2).Select(static pair => (pair[0], pair[1])))
        {
            ulong index = ulong.Parse(title.Split(' ')[0]);
            // Skip the login commands.
            if (index is >= 35 and <= 57) continue;
            Assert.True(_server.Raft.Log.TryGetValue(index, out byte[]? written), title);
            Assert.Equal(title + WithoutTimes(Convert.FromHexString(hex[2..])), title + WithoutTimes(written));
            compared++;
        }

        Assert.Equal(17, compared);
    }

    private static string WithoutTimes(byte[] command) => Regex.Replace(Convert.ToHexStringLower(command), "(54696d65af)([0-9a-f]{30})", "$1");

    [GeneratedRegex("\"2026-12-18T[0-9:.]*Z\"")]
    private static partial Regex Times();
}
