using System.Buffers.Binary;
using System.Text.Json.Nodes;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Snapshots;
using K4os.Compression.LZ4;

namespace Consul.Fast.Storage.Tests.Snapshots;

/// <summary>Writes snapshots in the <see cref="FlatLayout"/>, as data directories up to format 6 have them.</summary>
internal static class FlatSnapshots
{
    /// <summary>Rewrites a stored snapshot in that layout.</summary>
    public static void Convert(FileSnapshotStore store, SnapshotMeta meta)
    {
        byte[] state = new byte[meta.Size];
        using (Stream stored = store.Open(meta)) stored.ReadExactly(state);
        string directory = Path.Combine(store.Location, meta.Id);
        using (FileStream file = File.Create(Path.Combine(directory, FileSnapshotStore.StateFile))) Write(file, state);

        string metaFile = Path.Combine(directory, FileSnapshotStore.MetaFile);
        JsonNode json = JsonNode.Parse(File.ReadAllText(metaFile))!;
        json["Version"] = (int)StateFormat.Flat;
        File.WriteAllText(metaFile, json.ToJsonString());
    }

    private static void Write(FileStream file, byte[] state)
    {
        file.Write(BlockStream.CreateMark(StateFormat.Flat));
        uint checksum = 0;
        foreach (byte[] raw in state.Chunk(BlockStream.BlockSize))
        {
            byte[] compressed = new byte[LZ4Codec.MaximumOutputSize(raw.Length)];
            int size = LZ4Codec.Encode(raw, compressed);
            byte[] data = size < raw.Length ? compressed[..size] : raw;
            WriteBlock(data.Length, raw.Length, data);
        }

        byte[] total = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(total, state.Length);
        WriteBlock(0, 0, total);

        void WriteBlock(int storedLength, int rawLength, byte[] data)
        {
            byte[] block = [.. new byte[FlatLayout.HeaderSize], .. data];
            BinaryPrimitives.WriteInt32LittleEndian(block, storedLength);
            BinaryPrimitives.WriteInt32LittleEndian(block.AsSpan(sizeof(int)), rawLength);
            checksum = FlatLayout.Checksum(checksum, block);
            BinaryPrimitives.WriteUInt32LittleEndian(block.AsSpan(FlatLayout.LengthsSize), checksum);
            file.Write(block);
        }
    }
}
