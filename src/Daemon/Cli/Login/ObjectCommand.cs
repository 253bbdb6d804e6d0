using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>Base class for commands that print auth methods or binding rules as text or JSON.</summary>
internal abstract class ObjectCommand : ClientCommand
{
    private const string Pretty = "pretty";

    private readonly Flag<string> _format;
    private readonly Flag<bool> _meta;

    protected ObjectCommand()
        : base(ClientFlagSets.Client | ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _format = Flags.String("format", "Output format {pretty|json}.", Pretty);
        _meta = Flags.Bool("meta", "Also show the Raft create and modify indexes.");
    }

    /// <summary>
    /// Reports an invalid -format. Call this before making changes, because a change whose result cannot be printed would appear to have
    /// failed.
    /// </summary>
    protected bool RefusesFormat(CommandContext context)
    {
        if (_format.Value is Pretty or "json") return false;
        context.Error.WriteLine($"Unknown format: {_format.Value}");
        return true;
    }

    /// <summary>Prints a response in the selected format.</summary>
    /// <param name="failure">The prefix of error messages.</param>
    /// <param name="write">Writes the human-readable format. Its last argument says whether to include Raft indexes.</param>
    protected int Show(CommandContext context, Reply reply, string failure, Action<TextWriter, JsonElement, bool> write)
    {
        var pretty = new StringWriter { NewLine = "\n" };
        if (!reply.TryRead(root => Write(pretty, root, write), out string? text, out string error))
            return context.Fail($"{failure}: {error}");
        if (text.Length > 0) context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    protected static void WriteIndexes(TextWriter output, JsonElement item, string indent)
    {
        output.WriteLine($"{indent}Create Index: {item.Number("CreateIndex")}");
        output.WriteLine($"{indent}Modify Index: {item.Number("ModifyIndex")}");
    }

    private string Write(StringWriter pretty, JsonElement root, Action<TextWriter, JsonElement, bool> write)
    {
        if (_format.Value != Pretty) return CliJson.Text(root.WriteTo);
        write(pretty, root, _meta.Value);
        return pretty.ToString();
    }
}
