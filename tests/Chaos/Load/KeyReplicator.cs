using System.Globalization;
using System.Text.Json;
using Consul.Fast.Chaos.Tests.Lab;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>
/// Replicates the keys under a prefix from another datacenter into its agent's datacenter, using the same requests as consul-replicate.
/// After an error it restarts from its persisted state, as if run by a supervisor.
/// </summary>
/// <param name="agent">An agent in the destination datacenter. Its timeout must exceed the wait time of the blocking queries.</param>
/// <param name="source">The source datacenter.</param>
internal sealed class KeyReplicator(LabHttp agent, string source, string prefix)
{
    private const string Wait = "wait=2000ms";
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    private string StateKey => $"service/consul-replicate/statuses/{source}";

    /// <summary>Replicates until stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        ulong index = 0;
        while (!stop.IsCancellationRequested)
        {
            Reply reply = await agent.Get($"/v1/kv/{prefix}?dc={source}&recurse=&stale=&{Wait}&index={index.ToString(CultureInfo.InvariantCulture)}");
            if (!reply.Is(200) && !reply.Is(404))
            {
                await Task.Delay(s_pause, CancellationToken.None);
                continue;
            }

            ulong found = ulong.Parse(reply.Response!.Headers["X-Consul-Index"], CultureInfo.InvariantCulture);
            if (found == index) continue;
            // A lower index means that the history changed, so reset the index and rescan.
            index = found < index || !await CopyAsync(reply, found) ? 0 : found;
        }
    }

    private async Task<bool> CopyAsync(Reply reply, ulong index)
    {
        Reply state = await agent.Get($"/v1/kv/{StateKey}?raw");
        if (!state.Is(200) && !state.Is(404)) return false;
        ulong done = state.Is(200) ? ulong.Parse(state.Response!.Text, CultureInfo.InvariantCulture) : 0;
        JsonElement[] pairs = reply.Is(404) ? [] : [.. reply.Response!.Json.EnumerateArray()];
        foreach (JsonElement pair in pairs.Where(pair => pair.GetProperty("ModifyIndex").GetUInt64() > done))
        {
            Reply written = await agent.Put($"/v1/kv/{GetKey(pair)}?flags={pair.GetProperty("Flags").GetRawText()}", KvListing.Text(pair));
            if (!written.Is(200)) return false;
        }

        Reply present = await agent.Get($"/v1/kv/{prefix}?keys=");
        if (!present.Is(200) && !present.Is(404)) return false;
        HashSet<string> wanted = [.. pairs.Select(GetKey)];
        IEnumerable<string> keys = present.Is(404) ? [] : present.Response!.Json.EnumerateArray().Select(static key => key.GetString()!);
        foreach (string key in keys.Where(key => !wanted.Contains(key)))
        {
            if (!(await agent.Delete($"/v1/kv/{key}")).Is(200)) return false;
        }

        return (await agent.Put($"/v1/kv/{StateKey}", index.ToString(CultureInfo.InvariantCulture))).Is(200);
    }

    private static string GetKey(JsonElement pair) => pair.GetProperty("Key").GetString()!;
}
