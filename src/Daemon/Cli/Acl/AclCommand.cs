using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>Base class for commands that operate on one kind of ACL object.</summary>
internal abstract class AclCommand(AclKind kind, string verb, ClientFlagSets sets = ClientFlagSets.Server | ClientFlagSets.Namespace)
    : ClientCommand(sets)
{
    private Flag<string>? _format;
    private Flag<bool>? _meta;

    public override string Name => $"acl {kind.Word} {verb}";

    protected AclKind Kind => kind;

    protected override StrayArguments StrayArguments => verb is "list" or "read" or "preview" ? StrayArguments.Warn : StrayArguments.Reject;

    protected override string[] TextFlags => ["description", "display-name"];

    /// <summary>Null if -format is valid. Checked before any change, which would otherwise appear to have failed.</summary>
    protected string? FormatError => _format is { Value: not ("pretty" or "json") } format ? $"Unknown format: {format.Value}" : null;

    /// <summary>Adds the flags of commands that print objects.</summary>
    protected void AddOutputFlags(bool hasMeta = true)
    {
        _format = Flags.String("format", "Prints text (pretty) or JSON (json).", "pretty");
        string help = kind.HasHash
            ? $"Also show the content hash and Raft indexes of each {kind.Word}" : "Also show the Raft create and modify indexes.";
        if (hasMeta) _meta = Flags.Bool("meta", help);
    }

    /// <summary>Validates the flags, then runs the callback with a client.</summary>
    protected async Task<int> WithClientAsync(CommandContext context, Func<ConsulClient, Task<int>> run)
    {
        if (FormatError is { } error) return context.Fail(error);
        using ConsulClient? client = Connect(context);
        return client is null ? ExitCode.Error : await run(client);
    }

    /// <summary>Resolves an ID or ID prefix, or the name if the ID is empty, then runs the callback with a client and the ID.</summary>
    protected Task<int> WithIdAsync(CommandContext context, string id, string name, Func<ConsulClient, string, Task<int>> run) =>
        WithClientAsync(context, async client =>
        {
            var finder = new AclFinder(client);
            (string found, string? error) = id.Length > 0 ? await finder.FindAsync(kind, id) : await finder.FindNamedAsync(kind, name);
            return error is null ? await run(client, found) : context.Fail($"Error determining {kind.Noun} ID: {error}");
        });

    protected Task<int> ListAsync(CommandContext context, QueryText? query = null) => WithClientAsync(context, async client =>
        Print(context, await client.GetAsync(kind.ListPath, query), $"Failed to retrieve the {kind.Noun} list: ", isList: true));

    protected async Task<int> DeleteAsync(CommandContext context, ConsulClient client, string id)
    {
        Reply reply = await client.DeleteAsync(kind.GetPath(id), new QueryText());
        if (reply.Error is { } error) return context.Fail($"Error deleting {kind.Noun} {GoText.Quote(id)}: {error}");
        context.Out.WriteLine($"{kind.Title} {GoText.Quote(id)} deleted successfully");
        return ExitCode.Success;
    }

    /// <summary>Prints the response to a read of the object whose <paramref name="field"/> has the given value.</summary>
    protected int PrintRead(CommandContext context, Reply reply, string field, string value) => reply.Status == 404
        ? FailNotFound(context, field, value) : Print(context, reply, $"Error reading {kind.Noun} {GoText.Quote(value)}: ");

    protected int FailNotFound(CommandContext context, string field, string value) =>
        context.Fail($"{kind.Title} not found with {field} {GoText.Quote(value)}");

    /// <summary>Replaces an object and prints the result.</summary>
    protected async Task<int> UpdateAsync(CommandContext context, ConsulClient client, string id, ByteArrayContent body) =>
        Print(context, await client.PutAsync(kind.GetPath(id), body: body), $"Error updating {kind.Noun} {GoText.Quote(id)}: ");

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
    protected static ByteArrayContent Body<T>(T value, Action<Utf8JsonWriter, T> write, JsonWriterOptions options = default) =>
        new(JsonBytes.Encode(json => write(json, value), options));
}
