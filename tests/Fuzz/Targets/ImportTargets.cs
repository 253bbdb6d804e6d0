using Consul.Fast.Consensus;
using Consul.Fast.Fuzz.Mutation;
using Consul.Fast.Storage.Import.Core;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>The files of Consul's Raft log, and the replay of its commands.</summary>
internal static class ImportTargets
{
    private static readonly WalSegment FirstSegment = new(Id: 0, BaseIndex: 1, MinIndex: 1, MaxIndex: null);

    /// <summary>Reads a file both as a log and as the metadata of a write-ahead log.</summary>
    public static void ReadBolt(byte[] input)
    {
        BoltDatabase Open() => new(input.Length, (offset, size) => input.AsSpan((int)offset, size).ToArray());
        _ = Accepts(() => _ = new TailScan(snapshot: null).ListCommands(Open().ReadLog(after: 0)).Count());
        _ = Accepts(() => _ = Open().ReadLog(after: 32).Count());
        _ = Accepts(() => WalSegment.ParseList(Open().Get("wal-meta", "m")));
    }

    public static IEnumerable<byte[]> ReadBoltSeeds() => [ReadFile("1.16-restored", "raft.db"), ReadFile("1.21-segments", "wal-meta.db")];

    public static void ReadSegment(byte[] input)
    {
        _ = Accepts(() => _ = new TailScan(snapshot: null).ListCommands(FirstSegment.Read(input, static () => { })).Count());
        _ = Accepts(() => _ = (FirstSegment with { MaxIndex = 5 }).Read(input, static () => { }).Count());
    }

    public static IEnumerable<byte[]> ReadSegmentSeeds()
    {
        byte[] segment = ReadFile("1.21-rules", FirstSegment.FileName);
        return [segment[..512], segment[..4096], segment[..32768]];
    }

    /// <summary>Replays commands, in the format of <see cref="StateTargets.ApplyCommands"/>, by the rules of the latest Consul.</summary>
    public static void Replay(byte[] input)
    {
        var replay = new LogReplay(snapshot: null, version: null);
        ulong index = 1;
        foreach (string command in Tree.ReadMaps(input).Select(static map => map.Get("Command")).OfType<string>())
        {
            if (!Accepts(() => replay.Apply(new LogEntry(index++, Term: 1, EntryType.Command, Tree.ToBytes(command))))) return;
        }

        StateTargets.CheckRoundTrip(replay.Capture());
    }

    public static IEnumerable<byte[]> ReadReplaySeeds() => ListCommands("1.21-full").Chunk(4).Append([.. ListCommands("1.21-rules")])
        .Select(static commands => Tree.WriteMsgPack(commands.AsEnumerable()));

    private static IEnumerable<Field[]> ListCommands(string recording) =>
        FirstSegment.Read(ReadFile(recording, FirstSegment.FileName), static () => { })
            .Where(static entry => entry is { Type: EntryType.Command, Extensions.IsEmpty: true })
            .Select(static entry => new Field[] { new("Command", Tree.ToText(entry.Data.ToArray())) });

    private static byte[] ReadFile(string recording, string name) =>
        ConsulRecording.Read(recording).Single(file => Path.GetFileName(file.Path) == name).Content;

    private static bool Accepts(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }
}
