namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>Thrown when an entry cannot be resolved. The message is logged, so it must not contain credentials.</summary>
internal sealed class DiscoveryException(string message) : Exception(message)
{
    /// <summary>The HTTP status of the failed request; 0 if there was no response.</summary>
    public int Status { get; init; }

    public bool IsTimeout { get; init; }

    /// <summary>Whether the same request may succeed when it is retried.</summary>
    public bool IsTransient { get; init; }
}
