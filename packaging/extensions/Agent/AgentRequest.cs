namespace Consul.Fast.Extensions;

/// <summary>A request to the agent, which can be sent repeatedly.</summary>
/// <param name="path">The escaped path and query after <c>/v1/</c>.</param>
internal sealed class AgentRequest(HttpMethod method, string path)
{
    public HttpMethod Method => method;

    public string Path => path;

    public ReadOnlyMemory<byte>? Body { get; init; }

    /// <summary>The token, if the caller has already read it.</summary>
    public string? Token { get; set; }

    /// <summary>Replaces <see cref="ConsulAgentOptions.Timeout"/>.</summary>
    public TimeSpan? Timeout { get; set; }

    public string? IdempotencyKey { get; init; }

    public string? LastEventId { get; init; }

    /// <summary>Selects the responses that are no error, despite their status.</summary>
    public Func<HttpResponseMessage, bool>? Accepts { get; init; }

    public HttpCompletionOption Completion { get; init; } = HttpCompletionOption.ResponseContentRead;
}
