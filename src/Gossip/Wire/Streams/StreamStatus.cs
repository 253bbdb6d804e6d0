using System.Text;

namespace Consul.Fast.Gossip.Wire.Streams;

/// <summary>The progress of reading a stream message, or the reason it failed.</summary>
internal enum StreamStatus : byte
{
    /// <summary>More bytes are needed.</summary>
    NeedMore,

    /// <summary>The message is complete.</summary>
    Complete,

    /// <summary>The peer closed the stream without sending anything.</summary>
    Nothing,

    /// <summary>The label is wrong, missing, unexpected or malformed. The stream is closed without a reply.</summary>
    WrongLabel,

    /// <summary>The stream is not encrypted, but encryption is required.</summary>
    NotEncrypted,

    /// <summary>The stream is encrypted, but the keyring is empty.</summary>
    NoKeys,

    /// <summary>No key can decrypt the message.</summary>
    Undecryptable,

    /// <summary>The message exceeds the <see cref="WireLimits"/>, before or after decompression.</summary>
    TooLarge,

    /// <summary>The message's envelope is malformed or truncated.</summary>
    BadWrapping,

    /// <summary>The message type is not allowed on streams. The stream is closed without a reply.</summary>
    WrongType,

    /// <summary>The message itself is malformed or truncated. The stream is closed without a reply.</summary>
    Malformed,
}

/// <summary>Error messages for streams that could not be read.</summary>
internal static class StreamErrors
{
    /// <summary>Returns the error to send to the peer; empty if the stream is closed without a reply.</summary>
    public static ReadOnlyMemory<byte> GetText(StreamStatus status) => status switch
    {
        StreamStatus.NotEncrypted => s_notEncrypted,
        StreamStatus.NoKeys => s_noKeys,
        StreamStatus.Undecryptable => s_undecryptable,
        StreamStatus.TooLarge => s_tooLarge,
        StreamStatus.BadWrapping => s_badWrapping,
        _ => default,
    };

    /// <summary>Returns the log message for a status.</summary>
    public static string Describe(StreamStatus status) => status switch
    {
        StreamStatus.WrongLabel => "Label of another pool, or a damaged one",
        StreamStatus.WrongType => "Received invalid msgType",
        StreamStatus.Malformed => "Message is damaged or incomplete",
        _ => Encoding.UTF8.GetString(GetText(status).Span),
    };

    private static readonly ReadOnlyMemory<byte> s_notEncrypted = "Encryption is configured but remote state is not encrypted"u8.ToArray();
    private static readonly ReadOnlyMemory<byte> s_noKeys = "Remote state is encrypted and encryption is not configured"u8.ToArray();
    private static readonly ReadOnlyMemory<byte> s_undecryptable = "No installed keys could decrypt the message"u8.ToArray();
    private static readonly ReadOnlyMemory<byte> s_tooLarge = "Remote node state is larger than limit"u8.ToArray();
    private static readonly ReadOnlyMemory<byte> s_badWrapping = "Remote state is damaged or incomplete"u8.ToArray();
}
