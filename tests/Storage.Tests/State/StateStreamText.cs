using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Formats a snapshot's state stream as text, one line per record.</summary>
internal static class StateStreamText
{
    public static List<(CommandType Type, string Text)> Format(ReadOnlySpan<byte> stream)
    {
        var records = new List<(CommandType, string)>();
        int position = Length(stream);
        while (position < stream.Length)
        {
            var type = (CommandType)stream[position++];
            int length = Length(stream[position..]);
            ReadOnlySpan<byte> record = stream.Slice(position, length);
            records.Add((type, type == CommandType.ConfigEntry ? MsgPackText.ForWrapped(record) : MsgPackText.Format(record)));
            position += length;
        }

        return records;
    }

    private static int Length(ReadOnlySpan<byte> encoded)
    {
        var reader = new MsgPackReader(encoded);
        reader.Skip();
        Assert.False(reader.Failed);
        return reader.Consumed;
    }
}
