using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl explain</c>: explains why a token is allowed or denied an operation, and which rule would allow it.</summary>
internal sealed class AclExplainCommand : ClientCommand
{
    private const string Example = "such as key:write";

    private readonly Flag<string> _id;
    private readonly Flag<string> _secret;
    private readonly Flag<string> _format;

    public AclExplainCommand()
        : base(ClientFlagSets.Server)
    {
        _id = Flags.String(
            "id", "The token to explain: its AccessorID, an unambiguous start of it, or 'anonymous'.");
        _secret = Flags.String("secret", "The Secret ID of the token. Without -id or -secret, the request's own token is used");
        _format = Flags.String("format", "Output format {pretty|json}.", "pretty");
    }

    public override string Name => "acl explain";

    public override string Synopsis => "Explains why a token is allowed or denied access";

    protected override string Usage => """
        Usage: consul-fast acl explain [options] RESOURCE:LEVEL [NAME]

          Shows whether a token is allowed an operation, which policy rule determines
          the result, and which rule would allow it. Requires a token with acl:read.

          RESOURCE is one of acl, agent, event, intention, key, keyring, mesh, node,
          operator, peering, query, service or session. LEVEL is read, write or, for
          keys only, list.

              $ consul-fast acl explain -id 4be56c77 key:write app/config
              $ consul-fast acl explain -secret 3f1c... service:read web
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_format.Value is not ("pretty" or "json")) return context.Fail($"Unknown format: {_format.Value}");
        if (_id.Value.Length > 0 && _secret.Value.Length > 0) return context.Fail("Cannot specify both -id and -secret");
        if (TryRead(arguments, out AccessCheck check, out AccessResource resource, out AccessLevel level) is { } problem)
            return context.Fail(problem);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        (Reply? reply, string? unknown) = await ReadTokenAsync(client, context);
        if (reply is null) return context.Fail($"Error determining token ID: {unknown}");
        if (!reply.TryRead(static root => AclText.Read(root, RecordInput.AclToken), out AclToken? token, out string error))
            return context.Fail($"Error reading token: {error}");
        (string? datacenter, string? unclear) = await FindDatacenterAsync(client);
        if (datacenter is null) return context.Fail(unclear!);
        var sources = new TokenRuleSources(client, datacenter);
        if (await sources.AddAsync(token) is { } unread) return context.Fail(unread);
        Authorizer fallback = Authorizer.FromDefaultPolicy(reply.DefaultPolicy);
        AccessExplanation explained = new AccessExplainer(sources.Found, fallback).Explain(resource, level, check.Segment);
        var report = new ExplanationReport(token, check, datacenter, reply.DefaultPolicy, explained, sources.Ignored);
        context.Out.WriteLine(_format.Value == "json" ? report.ToJson() : report.ToText());
        return ExitCode.Success;
    }

    /// <returns>An error message if the arguments are invalid, otherwise null.</returns>
    private static string? TryRead(string[] arguments, out AccessCheck check, out AccessResource resource, out AccessLevel level)
    {
        check = new AccessCheck("", "", "");
        resource = default;
        level = default;
        if (arguments.Length == 0) return $"Missing RESOURCE:LEVEL argument, {Example}";
        if (TooMany(arguments, 2) is { } tooMany) return tooMany;
        string[] words = arguments[0].Split(':');
        if (words.Length != 2) return $"Invalid argument {GoText.Quote(arguments[0])}: specify a resource and an access level, {Example}";
        if (AccessChecks.GetResource(words[0]) is not { } found) return $"Invalid ACL resource requested: {GoText.Quote(words[0])}";
        (resource, level) = (found, AccessLevels.Parse(words[1]));
        if (level is AccessLevel.None or AccessLevel.Deny || (level == AccessLevel.List && found != AccessResource.Key))
            return $"Invalid access level for {words[0]} resource: {words[1]}";
        bool hasName = !AccessExplainer.IsPlain(found);
        if (hasName && arguments.Length == 1) return $"Missing NAME argument: {words[0]} rules require a name";
        if (!hasName && arguments.Length == 2) return $"Too many arguments: {words[0]} rules do not take a name";
        check = new AccessCheck(words[0], arguments.ElementAtOrDefault(1) ?? "", words[1]);
        return null;
    }

    private async Task<(Reply? Reply, string? Error)> ReadTokenAsync(ConsulClient client, CommandContext context)
    {
        if (_secret.Value.Length > 0) return await LegacyRules.ReadSelfAsync(Shared.Resolve(context), _secret.Value);
        if (_id.Value.Length == 0) return (await client.GetAsync("/v1/acl/token/self"), null);
        (string id, string? error) = await new AclFinder(client).FindAsync(AclKind.Token, _id.Value);
        return error is null ? (await client.GetAsync($"/v1/acl/token/{id}"), null) : (null, error);
    }

    /// <summary>Determines the datacenter to evaluate in, because policies can be restricted to specific datacenters.</summary>
    private async Task<(string? Datacenter, string? Error)> FindDatacenterAsync(ConsulClient client)
    {
        if (Shared.Datacenter.Length > 0) return (Shared.Datacenter, null);
        Reply all = await client.GetAsync("/v1/catalog/datacenters");
        if (!all.TryRead(static root => root.Items().Select(static item => item.Text()).ToArray(), out string[]? names, out string error))
            return (null, $"Error listing datacenters: {error}");
        if (names is [var only]) return (only, null);
        Reply self = await client.GetAsync("/v1/agent/self");
        return self.TryRead(static root => root.Field("Config").Text("Datacenter"), out string? own, out _)
            ? (own, null) : (null, $"There are multiple datacenters: specify one with -datacenter ({string.Join(", ", names)})");
    }
}
