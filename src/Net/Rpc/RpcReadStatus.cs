namespace Consul.Fast.Net.Rpc;

/// <summary>The result of <see cref="RpcMessageReader.Read"/>.</summary>
public enum RpcReadStatus
{
    /// <summary>A complete value, or raw bytes.</summary>
    Message,

    /// <summary>Wait for the next read result.</summary>
    NeedMore,

    /// <summary>The peer closed its side between two values.</summary>
    End,

    /// <summary>The peer closed its side in the middle of a value.</summary>
    Truncated,

    /// <summary>The input is not valid msgpack.</summary>
    Malformed,

    /// <summary>The value exceeds the size limit.</summary>
    TooLarge,

    /// <summary>The reader was denied the memory for the value.</summary>
    NoMemory,
}
