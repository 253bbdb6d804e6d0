using System.Net;

namespace Consul.Fast.Extensions;

/// <summary>The agent could not be reached, or a request failed. The message names the cause, and never contains the token.</summary>
public sealed class ConsulAgentException(string message, HttpStatusCode? statusCode = null, Exception? innerException = null)
    : Exception(message, innerException)
{
    /// <summary>The status of the agent's response; null if there was none.</summary>
    public HttpStatusCode? StatusCode { get; } = statusCode;

    /// <summary>Whether the same request may succeed later without an operator's help.</summary>
    internal bool IsTransient => (int?)StatusCode is null or 429 or 500 or > 501;

    internal bool IsTimeout { get; init; }
}
