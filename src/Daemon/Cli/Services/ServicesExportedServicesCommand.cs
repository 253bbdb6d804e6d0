using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary><c>consul services exported-services</c>: prints the exported services with their consumers.</summary>
internal sealed class ServicesExportedServicesCommand : ClientCommand
{
    private readonly Flag<string> _format;
    private readonly Flag<string> _filter;

    public ServicesExportedServicesCommand()
        : base(ClientFlagSets.Client)
    {
        _format = Flags.String("format", "Prints text (pretty) or JSON (json).", "pretty");
        _filter = Flags.String("filter", "A filter `expression` on the fields Service and Consumers.Peers.");
    }

    public override string Name => "services exported-services";

    public override string Synopsis => "Lists the exported services and their consumers";

    protected override string Usage => """
        Usage: consul-fast services exported-services [options]

          Lists the services that cluster peers may import, with wildcards expanded.

              $ consul-fast services exported-services -filter='Service == orders'
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_format.Value is not ("pretty" or "json")) return context.Fail("Invalid format, valid formats are {json|pretty}");
        // The endpoint has no filter parameter.
        if (!FilterExpression.TryCompile(
            _filter.Value, FilterSelectors.ResolvedExportedService, out Predicate<ResolvedExportedService>? matches, out string error))
            return context.Fail($"Error while creating filter: {error}");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/exported-services");
        if (!reply.TryRead(static root => root.Items().Select(ReadExport).ToArray(), out ResolvedExportedService[]? exports, out error))
            return context.Fail($"Error reading exported services: {error}");
        RpcResult<IReadOnlyList<ResolvedExportedService>> selected = await FilterRunner.SelectAsync(exports, matches);
        if (selected.Error is not null) return context.Fail($"Error while filtering: {selected.Error}");
        context.Out.WriteLine(_format.Value == "json" ? FormatJson(selected.Value) : FormatTable(selected.Value));
        return ExitCode.Success;
    }

    private static ResolvedExportedService ReadExport(JsonElement export) =>
        new(export.Text("Service"), new([.. export.Field("Consumers").Items("Peers").Select(static peer => peer.Text())]));

    private static string FormatJson(IReadOnlyList<ResolvedExportedService> exports) => CliJson.Text(writer =>
    {
        writer.WriteStartArray();
        foreach (ResolvedExportedService export in exports) RecordJson.Write(writer, export);
        writer.WriteEndArray();
    });

    private static string FormatTable(IReadOnlyList<ResolvedExportedService> exports) => exports.Count == 0
        ? "No exported services found"
        : TextTable.Columns(
        [
            ["Service", "Consumer Peers"],
            .. exports.Select(static export => (string[])[export.Service, string.Join(", ", export.Consumers.Peers ?? [])]),
        ]);
}
