using System.Text.Json;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method update</c></summary>
internal sealed class AuthMethodUpdateCommand : AclCommand
{
    private readonly Flag<string> _name;
    private readonly Flag<bool> _noMerge;
    private readonly AuthMethodFlags _method;

    public AuthMethodUpdateCommand()
        : base(AclKind.AuthMethod, "update")
    {
        _name = Flags.String("name", "Selects the auth method by its name. Required.");
        _noMerge = Flags.Bool("no-merge", "Reset all unspecified fields except the name and type.");
        _method = new AuthMethodFlags(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Changes an auth method's settings";

    protected override string Usage => """
        Usage: consul-fast acl auth-method update -name NAME [options]

          Updates an auth method. Unspecified fields keep their current values.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string name = _name.Value;
        if (name.Length == 0) return Task.FromResult(context.Fail("Cannot update an auth method without specifying the -name parameter"));
        return WithClientAsync(context, async client =>
        {
            Reply found = await client.GetAsync(Kind.GetPath(name));
            if (found.Status == 404) return FailNotFound(context, "name", name);
            if (!found.TryRead(Read, out AclAuthMethod? present, out string error))
                return context.Fail($"Error when retrieving current auth method: {error}");
            if (_noMerge.Value) present = new AclAuthMethod { Name = present.Name, Type = present.Type };
            (AclAuthMethod? method, error) = await _method.ApplyAsync(present, isWhole: _noMerge.Value, context);
            if (method is null) return context.Fail(error);
            return await UpdateAsync(context, client, name, Body(method, RecordJson.Write, JsonLayout.Compact));
        });
    }

    private static AclAuthMethod Read(JsonElement root) => AclText.Read(root, RecordInput.AclAuthMethod, "api.ACLAuthMethod");
}
