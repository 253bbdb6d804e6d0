using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Commands;

/// <summary>Partially decodes commands for which this server needs only a few fields.</summary>
internal static class SystemRequestCodec
{
    /// <summary>Reads the operation of a request and skips all other fields.</summary>
    internal static string ReadOp(ref MsgPackReader reader) => ReadText(ref reader, "Op"u8);

    private static string ReadText(ref MsgPackReader reader, ReadOnlySpan<byte> name)
    {
        string text = "";
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            if (reader.ReadKey().SequenceEqual(name)) text = reader.ReadString();
            else reader.Skip();
        }

        return text;
    }
}
