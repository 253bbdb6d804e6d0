namespace Consul.Fast.Net.Transport;

/// <summary>How far the data that was written to a TCP connection has come. All zero if the platform does not report it.</summary>
/// <param name="Written">The bytes that the kernel has accepted since the connection was opened. Its SYN may count as one.</param>
/// <param name="Acknowledged">The bytes that the peer's kernel has received. Its process need not have read them.</param>
/// <param name="HasUnsent">Whether the kernel holds data that it could not send yet, so that writers may be waiting too.</param>
public readonly record struct SendProgress(long Written, long Acknowledged, bool HasUnsent);
