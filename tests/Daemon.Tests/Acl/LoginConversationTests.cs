using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Tests.Server.Login;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>
/// Replays auth method, binding rule, login and logout requests recorded from a real Consul server, at the recorded time of day. Given the
/// same random IDs, the responses match byte for byte, except for timestamps. The identity provider is a local fake that re-signs the
/// recorded claims where its own signature is needed.
/// </summary>
public sealed partial class LoginConversationTests : IAsyncLifetime, IDisposable
{
    private const string Master = "fe295cfb-eb08-b1a8-2611-4b56349d5f3b";
    private const string RecordedProvider = "http://127.0.170.5:8080";
    private const string RecordedClosedPort = "127.0.170.5:9";

    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 12, 18, 15, 15, 58, TimeSpan.Zero));
    private readonly TestAcl _acl = new();
    private readonly Accounts _accounts = new();

    /// <summary>Bound to reserve the port, but not listening.</summary>
    private readonly Socket _closedPort = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private Provider _provider = null!;
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _closedPort.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _provider = await Provider.StartAsync(_accounts.Map);
        _server = await TestServer.StartAsync(new HttpOptions { Acl = new() { Enabled = true, DefaultPolicy = "deny" } }, time: _clock, acl: _acl);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _provider.DisposeAsync();
        Dispose();
    }

    public void Dispose() => _closedPort.Dispose();

    [Fact]
    public async Task Responses_match_a_real_Consul_server()
    {
        var routine = new AclLeaderRoutine(_server.AclContext!, new() { Tokens = new() { Master = Master } }, NullLogger.Instance);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
        _acl.Ids.Enqueue("278088e4-1046-ffeb-c248-045983bb6741");
        Reply policy = await _server.SendAsync(HttpMethod.Put, "/v1/acl/policy", """{"Name":"p1n"}"""u8.ToArray(), ("X-Consul-Token", Master));
        Assert.Equal(200, policy.Status);
        _server.Raft.LastIndex = 34;
        await ReplayAsync("auth-methods-jwt.txt", 95);
        await ReplayAsync("auth-methods-kubernetes.txt", 16);
        // The recorded command that creates an auth method has its config keys in arbitrary order.
        CompareCommands(36, 38, 53);
    }

    private async Task ReplayAsync(string file, int count)
    {
        int replayed = 0;
        foreach (RecordedExchange recorded in RecordedExchange.Read(file))
        {
            _acl.Ids.Clear();
            foreach (string id in NewIds(recorded)) _acl.Ids.Enqueue(id);
            byte[]? body = recorded.Body is null ? null : Encoding.UTF8.GetBytes(Here(Signed(recorded)));
            Reply reply = await _server.SendAsync(
                new HttpMethod(recorded.Method), recorded.Target, body, recorded.Token.Length == 0 ? [] : [("X-Consul-Token", recorded.Token)]);
            string location = $"{file} {recorded.Title}: ";
            // The recorded server is older than the type aws-iam.
            string expected = Here(recorded.Response).Replace("[jwt kubernetes]", "[aws-iam jwt kubernetes]", StringComparison.Ordinal);
            Assert.Equal(location + recorded.Status + " " + Shown(expected), location + reply.Status + " " + Shown(reply.Body));
            foreach ((string name, string value) in recorded.Headers)
            {
                string? actual = name == "Content-Type" ? reply.ContentHeaders.ContentType?.ToString() : reply.Header(name);
                Assert.Equal($"{location}{name}: {value}", $"{location}{name}: {actual}");
            }

            replayed++;
        }

        Assert.Equal(count, replayed);
    }

    /// <summary>Returns the IDs that the recorded server generated for its response, in generation order.</summary>
    private static IEnumerable<string> NewIds(RecordedExchange recorded)
    {
        if (recorded.Method == "GET" || recorded.Status != 200 || !recorded.Response.StartsWith('{')) return [];
        JsonElement response = JsonElement.Parse(recorded.Response);
        string[] names = response.TryGetProperty("AccessorID", out _) ? ["AccessorID", "SecretID"] : ["ID"];
        return names.Where(name => response.TryGetProperty(name, out _)).Select(name => response.GetProperty(name).GetString()!);
    }

    /// <summary>Re-signs the bearer token, using the claims in the title, for auth methods whose keys the provider publishes.</summary>
    private string Signed(RecordedExchange recorded)
    {
        Match login = PublishedLogin().Match(recorded.Body!);
        if (!login.Success) return recorded.Body!;
        string claims = recorded.Title[(recorded.Title.IndexOf("claims ", StringComparison.Ordinal) + 7)..];
        string keyId = recorded.Title.Contains("unknown key id", StringComparison.Ordinal) ? "k9" : "k1";
        return recorded.Body!.Replace(login.Groups[2].Value, _provider.Sign(Here(claims), keyId), StringComparison.Ordinal);
    }

    private string Here(string text) => text.Replace(RecordedProvider, _provider.Url, StringComparison.Ordinal)
        .Replace(RecordedClosedPort, _closedPort.LocalEndPoint!.ToString(), StringComparison.Ordinal);

    private static string Shown(string body) => Times().Replace(body, "\"time\"");

    private void CompareCommands(params int[] indexes)
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Vectors/acl/commands.txt"));
        foreach (int index in indexes)
        {
            int title = Array.FindIndex(lines, line => line.StartsWith($"{index} ", StringComparison.Ordinal));
            string recorded = Array.Find(lines[title..], static line => line.StartsWith("H ", StringComparison.Ordinal))![2..];
            Assert.True(_server.Raft.Log.TryGetValue((ulong)index, out byte[]? written), lines[title]);
            Assert.Equal(lines[title] + WithoutTimes(recorded), lines[title] + WithoutTimes(Convert.ToHexStringLower(written)));
        }
    }

    private static string WithoutTimes(string command) => Regex.Replace(command, "(54696d65af)([0-9a-f]{30})", "$1");

    [GeneratedRegex("\"2026-12-18T[0-9:.]*Z\"")]
    private static partial Regex Times();

    [GeneratedRegex("\"AuthMethod\":\"(jw|od)\",\"BearerToken\":\"([^\"]*)\"")]
    private static partial Regex PublishedLogin();
}
