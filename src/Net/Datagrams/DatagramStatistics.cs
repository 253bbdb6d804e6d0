namespace Consul.Fast.Net.Datagrams;

/// <summary>An endpoint's counters since it was bound.</summary>
/// <param name="Received">Datagrams received.</param>
/// <param name="ReceivedBytes">Bytes received, after truncation.</param>
/// <param name="ReceivedBatches">Batches received.</param>
/// <param name="Truncated">Received datagrams that were truncated.</param>
/// <param name="Waits">Number of times the receiver had to wait for a datagram.</param>
/// <param name="Sent">Datagrams accepted by the OS.</param>
/// <param name="SentBytes">Bytes sent.</param>
/// <param name="SendFailures">Datagrams rejected by the OS.</param>
/// <param name="SendWaits">Number of times a batch waited for space in the send buffer.</param>
/// <param name="IgnoredErrors">Errors unrelated to the current datagram, such as a peer's closed port.</param>
public readonly record struct DatagramStatistics(
    long Received,
    long ReceivedBytes,
    long ReceivedBatches,
    long Truncated,
    long Waits,
    long Sent,
    long SentBytes,
    long SendFailures,
    long SendWaits,
    long IgnoredErrors);
