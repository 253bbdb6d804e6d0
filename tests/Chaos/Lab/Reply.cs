using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

internal enum ReplyKind
{
    /// <summary>An HTTP response was received, with any status.</summary>
    Responded,

    /// <summary>No connection could be made: the server never saw the request.</summary>
    NotSent,

    /// <summary>The server may have seen the request, but no response arrived in time.</summary>
    Lost,
}

/// <param name="Response">The response, if one was received.</param>
/// <param name="Error">Empty if a response was received.</param>
internal readonly record struct Reply(ReplyKind Kind, AgentResponse? Response, string Error)
{
    public bool Is(int status) => Response?.Status == status;

    public override string ToString() => Response is { } response ? $"{response.Status} {response.Text}" : $"{Kind}: {Error}";
}
