using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method update</c></summary>
internal sealed class AuthMethodUpdateCommand : AuthMethodCommand
{
    private readonly Flag<string> _name;
    private readonly Flag<bool> _noMerge;
    private readonly AuthMethodFlags _method;

    public AuthMethodUpdateCommand()
    {
        _name = Flags.String("name", "Name of the auth method. Required.");
        _noMerge = Flags.Bool("no-merge", "Reset all unspecified fields except the name and type.");
        _method = new AuthMethodFlags(Flags);
    }

    public override string Name => "acl auth-method update";

    public override string Synopsis => "Update an ACL auth method";

    protected override string Usage => """
        Usage: consul-fast acl auth-method update -name NAME [options]

          Updates an auth method. Unspecified fields keep their current values.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string name = _name.Value;
        if (name.Length == 0) return context.Fail("Cannot update an auth method without specifying the -name parameter");
        if (RefusesFormat(context)) return ExitCode.Error;
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply found = await client.GetAsync(PathOf(name));
        if (found.Status == 404) return context.Fail(NotFound(name));
        if (!found.TryRead(Read, out AclAuthMethod? present, out string error))
            return context.Fail($"Error when retrieving current auth method: {error}");
        if (_noMerge.Value) present = new AclAuthMethod { Name = present.Name, Type = present.Type };
        (AclAuthMethod? method, error) = await _method.ApplyAsync(present, isWhole: _noMerge.Value, context);
        if (method is null) return context.Fail(error);
        using ByteArrayContent body = Body(method);
        return Show(context, await client.PutAsync(PathOf(name), body: body), $"Error updating auth method {GoText.Quote(name)}", Write);
    }

    private static AclAuthMethod Read(JsonElement root)
    {
        var fields = new JsonFields(root, "api.ACLAuthMethod").Lenient();
        AclAuthMethod method = RecordInput.AclAuthMethod(fields);
        return fields.Finish() is { } error ? throw new UnexpectedShapeException(error) : method;
    }
}
