using System.Formats.Tar;
using System.IO.Compression;
using System.Text.RegularExpressions;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tests.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Cluster.Tests.OddInput;

/// <summary>Restores a server's snapshot into a new state store, and compares the two states.</summary>
internal static partial class RestoreCheck
{
    /// <summary>Returns the differences.</summary>
    public static async Task<List<string>> CompareAsync(VirtualCluster cluster, ClusterAgent server)
    {
        // The server's own writes, such as an expiry, may change the state during a download.
        ClusterState live;
        byte[] archive;
        do
        {
            live = server.Server.Store.Current;
            archive = (await server.Api.Get("/v1/snapshot")).Expect(200).Body;
        }
        while (live.LastIndex != server.Server.Store.Current.LastIndex);

        using var timers = new TimerWheel(cluster.Time);
        var store = new StateStore(new WatchHub(timers), cluster.Time);
        byte[] saved = ExtractState(archive);
        store.Restore(new MemoryStream(saved));
        using var savedAgain = new MemoryStream();
        store.Capture().WriteTo(savedAgain, CancellationToken.None);

        // The rows of the catalog are compared too, because a row that the snapshot lacks or misplaces is the same in both streams.
        string[] before = [.. Describe(saved), .. Describe(live)], after = [.. Describe(savedAgain.ToArray()), .. Describe(store.Current)];
        return
        [
            .. before.Except(after).Select(static row => $"only before the restore: {row}"),
            .. after.Except(before).Select(static row => $"only after the restore: {row}"),
        ];
    }

    private static byte[] ExtractState(byte[] archive)
    {
        using var gzip = new GZipStream(new MemoryStream(archive), CompressionMode.Decompress);
        using var tar = new TarReader(gzip);
        TarEntry entry;
        do entry = tar.GetNextEntry()!;
        while (entry.Name != "state.bin");
        byte[] state = new byte[entry.Length];
        entry.DataStream!.ReadExactly(state);
        return state;
    }

    /// <summary>As in Consul, a restore gives each check the current name and tags of its service. It also drops one secret.</summary>
    private static IEnumerable<string> Describe(byte[] stream) =>
        from record in StateStreamText.Format(stream)
        where !record.Text.Contains("\"server-management-token\"", StringComparison.Ordinal)
        select $"{record.Type} {(record.Type == CommandType.Register ? ServiceFieldsOfCheck().Replace(record.Text, "") : record.Text)}";

    private static IEnumerable<string> Describe(ClusterState state) => state.ServiceDump(kind: null, watches: null).Value
        .Select(static each => $"{(each.Node.Name, each.Service.Id)}: {string.Join(", ", each.Checks.Select(static c => c.CheckId))}")
        .Append($"{state.Counts()} {state.CountChecks()}, {state.Sessions(watches: null).Value.Count} sessions");

    [GeneratedRegex("\"ServiceName\": .*?, (?=\"Status\")", RegexOptions.Singleline)]
    private static partial Regex ServiceFieldsOfCheck();
}
