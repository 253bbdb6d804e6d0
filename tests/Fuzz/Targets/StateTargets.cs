using System.Formats.Tar;
using System.IO.Compression;
using Consul.Fast.Consensus;
using Consul.Fast.Fuzz.Engine;
using Consul.Fast.Fuzz.Mutation;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>Raft commands, the state in a snapshot, and snapshot archives.</summary>
internal static class StateTargets
{
    private const string Vectors = "tests/Storage.Tests/Vectors";
    private const int TarHeaderLength = 512;
    private static readonly Range TarChecksum = 148..156;

    private static readonly WatchHub Watches = new(new TimerWheel(new FakeTimeProvider()));
    private static readonly Lazy<IStateCapture> MeshState =
        new(static () => Load(TestData.ReadFiles(Vectors, "mesh-state.bin.gz").Single()).Capture());

    /// <summary>Applies commands to a recorded state. The input has a map with the field <c>Command</c> for each.</summary>
    public static void ApplyCommands(byte[] input)
    {
        StateStore store = CreateStore();
        store.Replace(MeshState.Value);
        ulong index = 1_000_000;
        try
        {
            foreach (string command in Tree.ReadMaps(input).Select(static map => map.Get("Command")).OfType<string>())
                store.Apply([new LogEntry(index++, Term: 1, EntryType.Command, Tree.ToBytes(command))], new object?[1]);
        }
        catch (FatalApplyException)
        {
            // A server stops at a command that it cannot decode, as Consul does.
            return;
        }

        CheckRoundTrip(store.Capture());
    }

    public static IEnumerable<byte[]> ReadCommandSeeds() => TestData.ReadJsonLines(Vectors, "*log*.jsonl.gz")
        .Where(static entry => entry.GetProperty("type").GetInt32() == (int)EntryType.Command)
        .Select(static entry => new Field[] { new("Command", Tree.ToText(Convert.FromHexString(entry.GetText("data")!))) })
        .Chunk(3).Select(static commands => Tree.WriteMsgPack(commands.AsEnumerable()));

    public static void Restore(byte[] input)
    {
        StateStore store = CreateStore();
        try
        {
            using var state = new DowngradedState(new MemoryStream(input));
            store.Restore(state);
        }
        catch (InvalidDataException)
        {
            return;
        }

        CheckRoundTrip(store.Capture());
    }

    /// <summary>The recorded states, in small parts that each have the header and a few records.</summary>
    public static IEnumerable<byte[]> ReadStateSeeds()
    {
        foreach (byte[] state in ReadArchives().Select(ExtractState).Concat(TestData.ReadFiles(Vectors, "mesh-state.bin.gz")))
        {
            yield return state;
            if (Tree.ReadMsgPack(state) is not [var header, .. var typesAndRecords]) continue;
            foreach (object?[] part in typesAndRecords.Chunk(12)) yield return Tree.WriteMsgPack([header, .. part]);
        }
    }

    /// <summary>Reads a tar file, after correcting the checksum of its first header and compressing it.</summary>
    public static void ReadArchive(byte[] input)
    {
        byte[] tar = [.. input];
        if (tar.Length >= TarHeaderLength)
        {
            tar.AsSpan(TarChecksum).Fill((byte)' ');
            string sum = Convert.ToString(tar.Take(TarHeaderLength).Sum(static each => each), 8);
            Tree.ToBytes(sum.PadLeft(6, '0') + '\0').CopyTo(tar.AsSpan(TarChecksum));
        }

        using var archive = new MemoryStream();
        using (var gzip = new GZipStream(archive, CompressionLevel.NoCompression, leaveOpen: true)) gzip.Write(tar);
        archive.Position = 0;
        try
        {
            SnapshotArchive.ReadAsync(archive, Path.GetTempPath()).GetAwaiter().GetResult().Dispose();
        }
        catch (InvalidDataException)
        {
            // The input was rejected.
        }
    }

    /// <summary>The archives, and their beginnings, in which most mutations affect the headers and the metadata.</summary>
    public static IEnumerable<byte[]> ReadArchiveSeeds() =>
        ReadArchives().SelectMany(static tar => new[] { tar, tar[..(3 * TarHeaderLength)] });

    /// <summary>
    /// Checks that a state can be saved and restored. It compares two restored states, because a restore drops and refreshes some records.
    /// </summary>
    public static void CheckRoundTrip(IStateCapture capture)
    {
        byte[] first = Save(capture), second = Save(Load(first).Capture());
        if (first.AsSpan().SequenceEqual(second)) return;
        StateComparison changes = StateComparison.Compare(
            ScratchState.Restore(new MemoryStream(first)), ScratchState.Restore(new MemoryStream(second)), limit: 1);
        if (changes.Shown is not [var change]) return;
        string type = change.Record.Split('"')[0].Trim(), fields = string.Join(", ", change.Fields);
        Executor.Report(new Finding($"a restore changes a {type}", $"{change.Record}: {change.Kind} {fields}"));
    }

    private static StateStore CreateStore() => new(Watches, TimeProvider.System, kvLogBytes: 64 * 1024);

    private static StateStore Load(byte[] state)
    {
        StateStore store = CreateStore();
        store.Restore(new MemoryStream(state));
        return store;
    }

    private static byte[] Save(IStateCapture capture)
    {
        using var state = new MemoryStream();
        capture.WriteTo(state, CancellationToken.None);
        return state.ToArray();
    }

    private static IEnumerable<byte[]> ReadArchives() =>
        TestData.ReadFiles("tests/Daemon.Tests/Vectors", "*.snap").Concat(TestData.ReadFiles(Vectors, "snapshot.tgz"));

    private static byte[] ExtractState(byte[] tar)
    {
        using var reader = new TarReader(new MemoryStream(tar));
        TarEntry entry;
        do entry = reader.GetNextEntry()!;
        while (entry.Name != SnapshotArchive.StateName);
        byte[] state = new byte[entry.Length];
        entry.DataStream!.ReadExactly(state);
        return state;
    }
}
