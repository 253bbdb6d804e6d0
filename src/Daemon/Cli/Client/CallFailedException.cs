namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>Thrown when a request to the agent fails during a multi-request operation. The message is shown to the user.</summary>
/// <param name="isRetryable">Whether the failure may be transient.</param>
internal sealed class CallFailedException(string message, bool isRetryable = false) : Exception(message)
{
    public bool IsRetryable { get; } = isRetryable;
}
