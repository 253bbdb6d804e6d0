using System.Diagnostics;
using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The keys and nodes of one run. Services, checks and sessions belong to those nodes, and are removed with them.</summary>
/// <remarks>
/// A name alone never proves ownership. A folder belongs to a run if it has a marker key that names that folder, and a node if its metadata
/// names the run. The marker is written first, and deleted last, when no write is in flight. A live run rewrites its marker, which
/// distinguishes it from a killed run without comparing clocks.
/// </remarks>
internal sealed class BenchData
{
    public const string NameStart = "bench-", OwnerMetaKey = "bench-run";

    private const string Marker = "run", First = "first";
    private const int ConcurrentRemovals = 8, PassesMax = 20, SuffixLength = 12;

    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(2), s_silence = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(500);

    private readonly BenchTarget _target;
    private readonly TaskCompletionSource _removing = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _heartbeats = Task.CompletedTask;
    private bool _exists, _hasNodes;

    public BenchData(BenchTarget target, string? name = null)
    {
        _target = target;
        Name = name ?? NameStart + Guid.NewGuid().ToString("N")[..SuffixLength];
        Folder = $"{target.Flags.Prefix}{Name}/";
    }

    /// <summary>Starts the names of the run's nodes and services.</summary>
    public string Name { get; }

    public string Folder { get; }

    /// <summary>The key that is read or watched.</summary>
    public string FirstKey => Folder + First;

    public AbandonedWrites Abandoned { get; init; } = new(AbandonedWrites.DefaultTimeout);

    private string MarkerPath => BenchTarget.GetKeyPath(Folder + Marker);

    /// <summary>Finds the runs under the prefix, and observes their markers to learn which are still running.</summary>
    public static async Task<List<(BenchData Data, bool IsRunning)>> FindAsync(BenchTarget target)
    {
        // Lists omit what the token cannot read, so a missing permission would appear as a finished cleanup.
        await BenchPreflight.CheckPermissionsAsync(target, new BenchData(target), ["key"]);
        List<(BenchData Data, ulong Index)> found = [];
        string[] folders = await ListKeysAsync(target, target.Flags.Prefix + NameStart, new QueryText().Add("separator", "/"));
        foreach (string folder in folders.Where(static folder => folder.EndsWith('/')))
        {
            var data = new BenchData(target, folder[target.Flags.Prefix.Length..^1]) { _exists = true };
            if (await data.ReadMarkerAsync() is not { } index)
            {
                await data.ReportUnmarkedKeysAsync();
                continue;
            }

            if (data._hasNodes) await BenchPreflight.CheckPermissionsAsync(target, data, ["node"]);
            found.Add((data, index));
        }

        if (found.Count > 0) await Task.Delay(s_silence, target.Interrupted);
        List<(BenchData, bool)> runs = [];
        foreach ((BenchData data, ulong before) in found)
        {
            if (await data.ReadMarkerAsync() is { } after) runs.Add((data, after != before));
        }

        return runs;
    }

    /// <summary>Writes the marker, which must precede all other data.</summary>
    public async Task CreateAsync(bool hasNodes)
    {
        _hasNodes = hasNodes;
        Reply reply = await WriteMarkerAsync(0);
        // After any other error, the write may still have been applied.
        _exists = reply.Status is not (>= 400 and < 500);
        BenchTarget.Parse(reply, "write the first key", static _ => "");
        _heartbeats = SendHeartbeatsAsync();
    }

    /// <summary>Removes the data, and retries during an election or overload. Returns the error, or null.</summary>
    public async Task<string?> RemoveAsync()
    {
        int unfinished = await Abandoned.WaitAsync();
        _removing.TrySetResult();
        await _heartbeats;
        // Without the marker, -cleanup could not remove the keys that these writes create.
        if (unfinished > 0) return $"{unfinished:N0} of its writes got no response, and may still be applied";
        long? firstFailure = null;
        for (int passes = 0; _exists;)
        {
            if (passes == PassesMax) return "the data reappears after each removal";
            try
            {
                // Another pass follows each that removes something, because an abandoned write may be applied late.
                _exists = (_hasNodes && await RemoveNodesAsync()) || await RemoveKeysAsync();
                passes++;
            }
            catch (CallFailedException ex)
            {
                firstFailure ??= Stopwatch.GetTimestamp();
                if (!ex.IsRetryable || Stopwatch.GetElapsedTime(firstFailure.Value) > BenchTarget.Timeout) return ex.Message;
                await Task.Delay(s_retryInterval);
            }
        }

        return null;
    }

    /// <returns>Whether there were any.</returns>
    public async Task<bool> RemoveNodesAsync()
    {
        QueryText query = new QueryText().Add("node-meta", $"{OwnerMetaKey}:{Name}").Add("consistent");
        string[] nodes = BenchTarget.Parse(await _target.GetAsync("/v1/catalog/nodes", query), "list the test nodes", root => root.Items()
            .Where(node => node.Field("Meta").Text(OwnerMetaKey) == Name).Select(static node => node.Text("Node"))
            .Where(node => node.StartsWith(Name + "-", StringComparison.Ordinal)).ToArray());
        await ForEachAsync(nodes, node => _target.PutAsync(
            $"deregister {node}", "/v1/catalog/deregister", Encoding.UTF8.GetBytes("{" + _target.FormatCatalogFields(node) + "}")));
        return nodes.Length > 0;
    }

    private static async Task<string[]> ListKeysAsync(BenchTarget target, string prefix, QueryText query)
    {
        Reply reply = await target.GetAsync(BenchTarget.GetKeyPath(prefix), query.Add("keys"));
        return reply.Status == 404 ? []
            : BenchTarget.Parse(reply, "list the test keys", static root => root.Items().Select(static key => key.Text()).ToArray());
    }

    private byte[] FormatMarker(bool hasNodes) =>
        Encoding.UTF8.GetBytes($"Benchmark data: the keys under {Folder}{(hasNodes ? $", and the nodes of {Name}" : "")}");

    private Task<Reply> WriteMarkerAsync(long beat) =>
        _target.SendAsync(HttpMethod.Put, MarkerPath, new QueryText().Add("flags", $"{beat}"), FormatMarker(_hasNodes));

    /// <returns>The marker's modify index, or null if the folder has no valid marker.</returns>
    private async Task<ulong?> ReadMarkerAsync()
    {
        Reply reply = await _target.GetAsync(MarkerPath);
        if (reply.Status is 403 or 404) return null;
        (byte[] Value, ulong Index)[] entries = BenchTarget.Parse(reply, $"read {Folder}{Marker}", static root =>
            root.Items().Select(static entry => (entry.Bytes("Value"), entry.Number("ModifyIndex"))).ToArray());
        if (entries is not [var marker]) return null;
        _hasNodes = marker.Value.SequenceEqual(FormatMarker(hasNodes: true));
        return marker.Value.SequenceEqual(FormatMarker(_hasNodes)) ? marker.Index : null;
    }

    /// <summary>A write that was applied after its run had ended leaves a key without a marker, whose owner only the user knows.</summary>
    private async Task ReportUnmarkedKeysAsync()
    {
        if (Name[NameStart.Length..] is not { Length: SuffixLength } suffix || !suffix.All(char.IsAsciiHexDigitLower)) return;
        string[] keys = await ListKeysAsync(_target, Folder, new QueryText());
        if (keys.Length == 0 || keys.Contains(Folder + Marker) || !Array.TrueForAll(keys, IsTestKey)) return;
        _target.Warn($"the keys under {Folder} look like test keys, but remain, because no marker proves that. "
            + $"If they are not yours, run \"kv delete -recurse {ShellText.Quote(Folder)}\"");
    }

    private async Task SendHeartbeatsAsync()
    {
        // The next heartbeat replaces a failed one. The workload reports the cluster's errors.
        for (long beat = 1; !await _removing.Task.EndsWithinAsync(s_heartbeat, TimeProvider.System); beat++)
            await WriteMarkerAsync(beat);
    }

    /// <returns>Whether there were any.</returns>
    private async Task<bool> RemoveKeysAsync()
    {
        string[] all = await ListKeysAsync(_target, Folder, new QueryText()), own = Array.FindAll(all, IsTestKey);
        if (own.Length == 0) return false;
        if (own.Length == all.Length) await DeleteAsync(Folder, recurse: true);
        else await ForEachAsync(own.Length == 1 ? own : own.Except([Folder + Marker]), key => DeleteAsync(key, recurse: false));
        return true;
    }

    /// <summary>Recognizes the keys of all workloads, so that a key that another program has put into the folder remains.</summary>
    private bool IsTestKey(string key) => key[Folder.Length..] switch
    {
        Marker or First or SimulatedClient.NodeKeys or SimulatedClient.ConfigKeys => true,
        var name => name.Split('/') is [{ Length: > 0 } connection, { Length: 2 } number] && (connection + number).All(char.IsAsciiDigit),
    };

    private async Task DeleteAsync(string key, bool recurse) => BenchTarget.Parse(
        await _target.SendAsync(HttpMethod.Delete, BenchTarget.GetKeyPath(key), new QueryText().AddIf(recurse, "recurse")),
        $"delete {key}", static _ => "");

    private Task ForEachAsync(IEnumerable<string> names, Func<string, Task> remove) => Parallel.ForEachAsync(
        names, new ParallelOptions { MaxDegreeOfParallelism = Math.Min(ConcurrentRemovals, _target.Flags.Connections) },
        (name, _) => new ValueTask(remove(name)));
}
