using System.Buffers;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class KeyNamesTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(3, 1)]
    [InlineData(70_000, 40)]
    [InlineData(40, 100_000)]
    public void Keys_keep_their_bytes_and_their_ordinary_encoding(int count, int maxLength)
    {
        var random = new Random(count);
        byte[][] keys = [.. Enumerable.Range(0, count).Select(_ => new byte[random.Next(maxLength)])];
        var names = new KeyNames();
        foreach (byte[] key in keys)
        {
            random.NextBytes(key);
            names.Add(key);
            Assert.True(names.Last.SequenceEqual(key));
        }

        var ordinary = new ArrayBufferWriter<byte>();
        MsgPackCollections.WriteList(new MsgPackWriter(ordinary), keys, static (writer, key) => writer.WriteBytes(key));
        var packed = new ArrayBufferWriter<byte>();
        KeyNames.Write(new MsgPackWriter(packed), names);
        Assert.True(ordinary.WrittenSpan.SequenceEqual(packed.WrittenSpan));
        var reader = new MsgPackReader(ordinary.WrittenSpan);
        KeyNames decoded = KeyNames.Read(ref reader);
        Assert.False(reader.Failed);
        Assert.Equal(keys.Select(static key => Convert.ToHexString(key)), Unpack(decoded).Select(static key => Convert.ToHexString(key)));
    }

    [Theory]
    [InlineData("92a161")]
    [InlineData("91a561")]
    [InlineData("9190")]
    public void Malformed_list_is_rejected(string hex)
    {
        var reader = new MsgPackReader(Convert.FromHexString(hex));
        _ = KeyNames.Read(ref reader);
        Assert.True(reader.Failed);
    }

    internal static List<byte[]> Unpack(KeyNames names)
    {
        List<byte[]> keys = [];
        foreach (ReadOnlySpan<byte> key in names) keys.Add(key.ToArray());
        return keys;
    }
}
