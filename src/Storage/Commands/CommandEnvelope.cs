using System.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Commands;

/// <summary>Encodes and decodes <see cref="CommandType.Envelope"/> entries: the type byte, the origin, then the inner command.</summary>
public static class CommandEnvelope
{
    /// <summary>Writes the part of an envelope that precedes the inner command.</summary>
    public static void WriteHeader(CommandOrigin origin, IBufferWriter<byte> output) =>
        CommandOriginCodec.Write(CommandCodec.Start(CommandType.Envelope, output), origin);

    /// <summary>Returns the inner command. A command without an envelope, or with a malformed one, is returned unchanged.</summary>
    /// <param name="origin">Null if the command is returned unchanged.</param>
    internal static ReadOnlySpan<byte> Open(ReadOnlySpan<byte> command, out CommandOrigin? origin)
    {
        origin = null;
        if (command is not [(byte)CommandType.Envelope, ..]) return command;
        var reader = new MsgPackReader(command[1..]);
        CommandOrigin decoded = CommandOriginCodec.Read(ref reader);
        if (reader.Failed) return command;
        origin = decoded;
        return reader.Remaining;
    }

    /// <summary>Like <see cref="Open"/>, without decoding the origin.</summary>
    internal static ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> command)
    {
        if (command is not [(byte)CommandType.Envelope, ..]) return command;
        var reader = new MsgPackReader(command[1..]);
        reader.Skip();
        return reader.Failed ? command : reader.Remaining;
    }
}
