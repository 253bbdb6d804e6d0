using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary><c>consul connect ca set-config</c>: updates the Connect CA configuration.</summary>
internal sealed class ConnectCaSetConfigCommand : ClientCommand
{
    private readonly Flag<string> _configFile;
    private readonly Flag<bool> _force;

    public ConnectCaSetConfigCommand()
        : base(ClientFlagSets.Server)
    {
        _configFile = Flags.String("config-file", "The path to the JSON configuration file.");
        _force = Flags.Bool(
            "force-without-cross-signing",
            "Rotate the root even if the current CA cannot cross-sign it. Connections may fail until all proxies have the new root.");
    }

    public override string Name => "connect ca set-config";

    public override string Synopsis => "Replaces the mesh CA's settings";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string Usage => """
        Usage: consul-fast connect ca set-config [options]

          Updates the Connect CA configuration. Changing the private key rotates the
          root certificate, and all services are issued new certificates.

          Omitted settings return to their defaults. PrivateKey, RootCert, PrivateKeyType
          and PrivateKeyBits are retained if the file omits all four and keeps the provider.
        """;

    protected override string ConnectPrefix => "Error initializing client: ";

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        if (_configFile.Value.Length == 0) return context.Fail("The -config-file flag is required");
        (ReadOnlyMemory<byte> file, string? unread) = TextInput.ReadFile(_configFile.Value);
        if (unread is not null) return context.Fail($"Error reading config file: {unread}");
        if (!TryRead(file, out CAConfiguration configuration, out string error)) return context.Fail($"Error parsing config file: {error}");
        configuration = configuration with { ForceWithoutCrossSigning = _force.Value };
        byte[] body = JsonBytes.Encode(writer => RecordJson.Write(writer, configuration), JsonLayout.Compact);
        Reply reply = await client.PutAsync("/v1/connect/ca/configuration", body: new ByteArrayContent(body));
        if (reply.Error is { } rejection) return context.Fail($"Error setting CA configuration: {rejection}");
        context.Out.WriteLine("Configuration updated!");
        return ExitCode.Success;
    }

    private static bool TryRead(ReadOnlyMemory<byte> file, out CAConfiguration configuration, out string error)
    {
        configuration = new CAConfiguration();
        if (!JsonInput.TryParseWhole(file, out JsonElement root, out error)) return false;
        JsonFields fields = new JsonFields(root, "api.CAConfig").Lenient();
        configuration = RecordInput.CAConfiguration(fields);
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }
}
