using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>Base class for commands that operate on one kind of ACL object.</summary>
internal abstract class AclCommand(AclKind kind, string verb, ClientFlagSets sets = ClientFlagSets.Server | ClientFlagSets.Namespace)
    : ClientCommand(sets)
{
    private Flag<string>? _format;
    private Flag<bool>? _meta;

    public override string Name => $"acl {kind.Word} {verb}";

    protected AclKind Kind => kind;

    /// <summary>Adds the flags of commands that print objects.</summary>
    protected void AddOutputFlags(bool hasMeta = true)
    {
        _format = Flags.String("format", "Output format {pretty|json}.", "pretty");
        if (hasMeta) _meta = Flags.Bool("meta", $"Also show the content hash and Raft indexes of each {kind.Word}");
    }

    /// <summary>Validates the flags, then runs the callback with a client.</summary>
    protected async Task<int> WithClientAsync(CommandContext context, Func<ConsulClient, Task<int>> run)
    {
        // Validate the format before making any change.
        if (_format is { Value: not ("pretty" or "json") } format) return context.Fail($"Unknown format: {format.Value}");
        using ConsulClient? client = Connect(context);
        return client is null ? ExitCode.Error : await run(client);
    }

    /// <summary>Prints the object in a response.</summary>
    /// <param name="prefix">The prefix of error messages.</param>
    protected int Print(CommandContext context, Reply reply, string prefix, bool isList = false)
    {
        if (!reply.TryRead(root => Format(root, isList), out string? text, out string error)) return context.Fail(prefix + error);
        foreach (string warning in reply.RulesWarnings) context.Error.WriteLine($"Warning: {warning}");
        if (text.Length > 0) context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    private string Format(JsonElement root, bool isList)
    {
        if (_format!.Value == "json") return (isList ? kind.ListShape : kind.Shape).Print(root);
        var text = new AclText(_meta?.Value ?? false);
        return isList ? kind.DescribeAll(text, root) : kind.Describe(text, root);
    }

    /// <summary>Creates a JSON request body.</summary>
    protected static ByteArrayContent Body<T>(T value, Action<Utf8JsonWriter, T> write)
    {
        using var output = new MemoryStream();
        using (var json = new Utf8JsonWriter(output)) write(json, value);
        return new ByteArrayContent(output.ToArray());
    }
}
