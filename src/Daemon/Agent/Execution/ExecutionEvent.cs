namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>The payload of a remote exec event: the KV location of the job and its results.</summary>
/// <param name="Session">The sender's session. The keys bound to it are deleted when the execution ends.</param>
internal sealed record ExecutionEvent(string Prefix, string Session)
{
    /// <summary>The name of the event.</summary>
    public const string EventName = "_rexec";

    /// <summary>Decodes an event payload. On failure, returns null and the error message.</summary>
    public static ExecutionEvent? Decode(ReadOnlyMemory<byte> payload, out string error) => ExecutionJson.Read(
        payload, "agent.remoteExecEvent",
        static fields => new ExecutionEvent(fields.String(nameof(Prefix)), fields.String(nameof(Session))), out error);

    public byte[] Encode() => ExecutionJson.Write(json =>
    {
        json.WriteString(nameof(Prefix), Prefix);
        json.WriteString(nameof(Session), Session);
    });
}
