using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl bootstrap</c>: creates the initial management token.</summary>
internal sealed class AclBootstrapCommand : AclCommand
{
    public AclBootstrapCommand()
        : base(AclKind.Token, "bootstrap", ClientFlagSets.Server) => AddOutputFlags(hasMeta: false);

    public override string Name => "acl bootstrap";

    public override string Synopsis => "Bootstrap Consul's ACL system";

    protected override string Usage => """
        Usage: consul acl bootstrap [options] [SECRET FILE]

          Makes the first token, which may do everything, and prints it. This can be done
          once. If all tokens are lost, the error names a number: written to the file
          acl-bootstrap-reset in the data directory of the leader it allows another run.

          A file with a UUID, or - for standard input, sets the secret of the token.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 1) is { } fault) return context.Fail(fault);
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
