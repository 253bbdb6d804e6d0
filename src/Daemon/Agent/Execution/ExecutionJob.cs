namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>A remote exec job: a shell command, a program with arguments, or a script. Only one of these is set.</summary>
/// <param name="WaitNs">The sender considers the execution dead after this long without activity.</param>
internal sealed record ExecutionJob(string Command, IReadOnlyList<string> Args, byte[] Script, long WaitNs)
{
    /// <summary>Decodes a job. On failure, returns null and the error message.</summary>
    public static ExecutionJob? Decode(ReadOnlyMemory<byte> value, out string error) => ExecutionJson.Read(
        value,
        "agent.remoteExecSpec",
        static fields => new ExecutionJob(
            fields.String("Command"), fields.Strings("Args") ?? [], fields.Bytes("Script") ?? [], fields.Int("Wait")),
        out error);

    public byte[] Encode() => ExecutionJson.Write(json =>
    {
        if (Command.Length > 0) json.WriteString(nameof(Command), Command);
        if (Args.Count > 0)
        {
            json.WriteStartArray(nameof(Args));
            foreach (string arg in Args) json.WriteStringValue(arg);
            json.WriteEndArray();
        }

        if (Script.Length > 0) json.WriteBase64String(nameof(Script), Script);
        json.WriteNumber("Wait", WaitNs);
    });
}
