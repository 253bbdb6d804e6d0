using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary><c>consul-fast services health</c>: lists a service's instances with their failing checks.</summary>
internal sealed class ServicesHealthCommand : ClientCommand
{
    /// <summary>An HTTP check's output contains the response body, which can have kilobytes.</summary>
    private const int OutputLengthMax = 120;

    private static readonly string[] s_header = ["Datacenter", "Node", "ID", "Address", "Status", "Failing checks"];

    private readonly Flag<string> _filter;
    private readonly Flag<string> _tag;

    public ServicesHealthCommand()
        : base(ClientFlagSets.Server)
    {
        _filter = Flags.String("filter", "Keeps only the instances that satisfy this filter `expression`.");
        _tag = Flags.String("tag", "Keeps only the instances with this `tag`.");
    }

    public override string Name => "services health";

    public override string Synopsis => "Lists a service's instances with their failing checks";

    protected override string Usage => """
        Usage: consul-fast services health [options] SERVICE

          Prints each instance that the token may read, with its worst status. The node
          and service checks that do not pass follow, with the start of their output.
          -datacenter also accepts a datacenter group of the agent.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 1) is { } problem) return context.Fail(problem);
        if (arguments is not [{ Length: > 0 } service]) return context.Fail("Missing SERVICE argument");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        QueryText query = new QueryText().AddIf(Shared.Stale, "stale")
            .AddIf(_tag.Value.Length > 0, "tag", _tag.Value)
            .AddIf(_filter.Value.Length > 0, "filter", _filter.Value);
        Reply reply = await client.GetAsync("/v1/health/service/" + QueryText.EscapePath(service), query);
        if (!reply.TryRead(static root => root.Items().SelectMany(FormatInstance).ToList(), out List<string[]>? rows, out string error))
            return context.Fail($"Error listing instances: {error}");
        if (rows.Count > 0)
        {
            context.Out.WriteLine(TextTable.Columns([s_header, .. rows]));
            return ExitCode.Success;
        }

        context.Error.WriteLine("No instances match the given query.");
        AclHint.Write(context, reply, "node:read and service:read");
        return ExitCode.Success;
    }

    /// <summary>Returns the instance's row, and a further row for each failing check after the first.</summary>
    private static IEnumerable<string[]> FormatInstance(JsonElement instance)
    {
        (JsonElement node, JsonElement service) = (instance.Field("Node"), instance.Field("Service"));
        JsonElement[] failing =
        [
            .. instance.Items("Checks").Where(static check => check.Text("Status") != CheckStatus.Passing)
                .OrderBy(static check => check.Text("Status") != CheckStatus.Critical),
        ];
        yield return
        [
            node.Text("Datacenter"), node.Text("Node"), service.Text("ID"), FormatAddress(node, service),
            failing.Length == 0 ? CheckStatus.Passing : failing[0].Text("Status"), failing.Length == 0 ? "" : FormatCheck(failing[0]),
        ];
        foreach (JsonElement check in failing.Skip(1)) yield return ["", "", "", "", check.Text("Status"), FormatCheck(check)];
    }

    private static string FormatAddress(JsonElement node, JsonElement service)
    {
        string host = service.Text("Address") is { Length: > 0 } own ? own : node.Text("Address");
        double port = service.Field("Port").Real();
        return port == 0 ? host : host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";
    }

    /// <summary>A maintenance check has its reason in the notes, and no output.</summary>
    private static string FormatCheck(JsonElement check)
    {
        string name = check.Text("Name") is { Length: > 0 } named ? named : check.Text("CheckID");
        string output = check.Text("Output") is { Length: > 0 } text ? text : check.Text("Notes");
        output = string.Join(' ', output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (output.Length > OutputLengthMax) output = $"{output[..OutputLengthMax]}...";
        return output.Length == 0 ? name : $"{name}: {output}";
    }
}
