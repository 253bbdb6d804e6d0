using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl bootstrap</c>: creates the initial management token.</summary>
internal sealed class AclBootstrapCommand : AclCommand
{
    public AclBootstrapCommand()
        : base(AclKind.Token, "bootstrap", ClientFlagSets.Server) => AddOutputFlags(hasMeta: false);

    public override string Name => "acl bootstrap";

    public override string Synopsis => "Issues a cluster's first management token";

    protected override StrayArguments StrayArguments => StrayArguments.None;

    protected override string Usage => """
        Usage: consul-fast acl bootstrap [options] [SECRET FILE]

          Creates and prints the initial management token, which has unrestricted
          privileges. This can be done only once. If all tokens are lost, write the
          reset index from the error message to the file acl-bootstrap-reset in the
          leader's data directory, then run the command again.

          To choose the token's secret ID, pass a file that contains a UUID, or - to
          read it from standard input.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 1) is { } problem) return context.Fail(problem);
        ByteArrayContent? body = null;
        if (arguments is [var source])
        {
            (string secret, string? error) = await TextInput.ReadStringAsync(source == "-" ? source : "@" + source, context);
            if (error is not null) return context.Fail($"Error reading bootstrap token: {error}");
            body = Body(secret.Trim(), Write);
        }

        return await WithClientAsync(
            context, async client => Print(context, await client.PutAsync("/v1/acl/bootstrap", body: body), "Failed ACL bootstrapping: "));
    }

    private static void Write(Utf8JsonWriter writer, string secret)
    {
        writer.WriteStartObject();
        writer.WriteString("BootstrapSecret", secret);
        writer.WriteEndObject();
    }
}
