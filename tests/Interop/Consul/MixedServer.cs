using System.Globalization;
using System.Text.Json;
using Consul.Fast.EndToEnd.Tests;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>A server in a mixed cluster: either Consul.Fast or HashiCorp Consul.</summary>
internal sealed class MixedServer : IDisposable
{
    private readonly Agent? _ours;
    private readonly ConsulAgent? _theirs;

    private MixedServer(string name, Agent? ours, ConsulAgent? theirs)
    {
        Name = name;
        _ours = ours;
        _theirs = theirs;
    }

    public string Name { get; }

    public bool IsOurs => _ours is not null;

    public bool Runs { get; private set; } = true;

    public Api Api => _ours?.Api ?? _theirs!.Api;

    public string HttpAddress => _ours?.HttpAddress ?? _theirs!.HttpAddress;

    public string LanAddress => _ours?.LanAddress ?? _theirs!.LanAddress;

    public string Output => Log.Text;

    public ProcessOutput Log => _ours?.Output ?? _theirs!.Output;

    public int ServerPort => _ours?.ServerPort ?? _theirs!.ServerPort;

    private string DataDir => _ours?.DataDir ?? _theirs!.DataDir;

    /// <param name="join">The address to join; null for the first server.</param>
    /// <param name="multiplier">The Raft timeout multiplier. The server with the lowest value starts an election first.</param>
    /// <param name="more">Additional flags.</param>
    public static MixedServer Launch(string name, bool ours, string? join, int multiplier, params string[] more)
    {
        string scale = multiplier.ToString(CultureInfo.InvariantCulture);
        string[] joining = join is null ? [] : [$"-retry-join={join}", "-retry-interval=1s"];
        if (!ours)
        {
            return new MixedServer(name, null, ConsulAgent.Launch(
                name,
                [
                    "-server", "-bootstrap-expect=3", $"-hcl=performance{{raft_multiplier={scale}}}",
                    "-hcl=raft_snapshot_threshold=50 raft_snapshot_interval=\"500ms\" raft_trailing_logs=10",
                    "-hcl=autopilot{server_stabilization_time=\"1s\"}", .. joining, .. more,
                ]));
        }

        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        return new MixedServer(
            name,
            Agent.Launch(new AgentOptions
            {
                NodeName = name,
                Server = false,
                DataDir = data,
                Config = $$"""
                    {
                      "gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
                      "performance":{"raft_multiplier":{{scale}},"leave_drain_time":"10ms"},
                      "raft_snapshot_threshold":50,"raft_snapshot_interval":"500ms","raft_trailing_logs":10,
                      "autopilot":{"server_stabilization_time":"1s"}
                    }
                    """,
                Flags =
                [
                    "-server", "-bootstrap-expect=3", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}",
                    .. joining, .. more,
                ],
            }),
            null);
    }

    /// <summary>Launches an agent with only the given flags. The agent may be a client.</summary>
    public static MixedServer LaunchWith(string name, bool ours, params string[] flags) =>
        ours
            ? new(name, ClosedCluster.Launch(name, flags), null)
            : new(name, null, ConsulAgent.Launch(name, [AgentOptions.RelaxedGossipFlag, .. flags]));

    public async Task KillAsync()
    {
        Runs = false;
        if (_ours is not null) await _ours.KillAsync();
        else _theirs!.Kill();
    }

    /// <summary>Restarts the server, optionally deleting its Raft data first.</summary>
    public void Restart(bool wiped)
    {
        if (wiped) Directory.Delete(Path.Combine(DataDir, "raft"), recursive: true);
        if (_ours is not null) _ours.Start();
        else _theirs!.Start();
        Runs = true;
    }

    /// <summary>Waits until the server's vote counts again. Its reads do not show that, because it forwards them until then.</summary>
    public Task UntilProvenAsync() => !IsOurs ? Task.CompletedTask : Until.True(
        async () => await QueryAsync("/v1/operator/servers") is { Length: > 0 } servers
            && !servers.Contains("Unproven", StringComparison.Ordinal),
        $"{Name} has caught up",
        TimeSpan.FromSeconds(60));

    /// <summary>Returns whether the JSON-quoted address belongs to this server.</summary>
    public bool IsAt(string address) => address.EndsWith($":{ServerPort.ToString(CultureInfo.InvariantCulture)}\"", StringComparison.Ordinal);

    /// <summary>Returns the response body as text, or an empty string if the request fails.</summary>
    public async Task<string> QueryAsync(string path) =>
        await FetchAsync(path) is { } body ? System.Text.Encoding.UTF8.GetString(body) : "";

    /// <summary>Returns the response body, or null if the request fails.</summary>
    public async Task<byte[]?> FetchAsync(string path)
    {
        try
        {
            AgentResponse response = await Api.Get(path);
            return response.Status == 200 ? response.Body : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public async Task<bool> PutAsync(string path, string body)
    {
        try
        {
            return (await Api.Put(path, body)).Status == 200;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Returns the JSON response with object properties sorted by name.</summary>
    public async Task<string> ContentAsync(string path)
    {
        string text = await QueryAsync(path);
        return text.Length == 0 ? "" : Ordered(JsonElement.Parse(text));
    }

    public void Dispose()
    {
        _ours?.Dispose();
        _theirs?.Dispose();
    }

    private static string Ordered(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => $"{{{string.Join(',', json.EnumerateObject()
            .OrderBy(static p => p.Name, StringComparer.Ordinal).Select(static p => $"{p.Name}:{Ordered(p.Value)}"))}}}",
        JsonValueKind.Array => $"[{string.Join(',', json.EnumerateArray().Select(Ordered))}]",
        _ => json.GetRawText(),
    };
}
