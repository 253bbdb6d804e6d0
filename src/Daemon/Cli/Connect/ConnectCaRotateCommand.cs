using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary><c>consul-fast connect ca rotate</c>: makes the built-in CA replace the root that it has generated.</summary>
internal sealed class ConnectCaRotateCommand() : ClientCommand(ClientFlagSets.Server)
{
    private const string ConfigurationPath = "/v1/connect/ca/configuration";

    public override string Name => "connect ca rotate";

    public override string Synopsis => "Replaces the root certificate of the service mesh";

    protected override string Usage => """
        Usage: consul-fast connect ca rotate [options]

          Makes the built-in CA generate a new key and root certificate, even if the
          current root has expired. The old root cross-signs the new one, and all
          services get new certificates. Run it in the primary datacenter.

          To replace a root from Vault or from your own PKI, use "connect ca set-config".
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        if (!(await client.GetAsync(ConfigurationPath)).TryRead(ReadConfiguration, out CAConfiguration? current, out string error))
            return context.Fail($"Error querying CA configuration: {error}");
        if (FindObstacle(current) is { } obstacle) return context.Fail(obstacle);
        if (!(await GetRootsAsync(client)).TryRead(ReadActiveId, out string? before, out error))
            return context.Fail($"Error querying CA roots: {error}");

        IEnumerable<KeyValuePair<string, object?>> settings = (current.Config?.Pairs ?? SortedMap<object?>.Empty)
            .Where(static pair => pair.Key != ProviderSettings.RotationKey).Append(new(ProviderSettings.RotationKey, $"{Guid.NewGuid()}"));
        var next = new CAConfiguration { Provider = current.Provider, Config = new FreeMap(settings) };
        using var body = new ByteArrayContent(JsonBytes.Encode(writer => RecordJson.Write(writer, next), JsonLayout.Compact));
        if ((await client.PutAsync(ConfigurationPath, body: body)).Error is { } rejection)
            return context.Fail($"Error rotating the root: {rejection}");

        if (!(await GetRootsAsync(client)).TryRead(ReadActiveId, out string? after, out error))
            return context.Fail($"Error querying CA roots after the rotation: {error}");
        if (after == before)
        {
            return context.Fail("The root is unchanged. Select the primary datacenter with -datacenter. If its leader runs Consul or an "
                + "earlier version, set a new PrivateKey with \"consul-fast connect ca set-config\".");
        }

        context.Out.WriteLine($"The active root is now {after}");
        return ExitCode.Success;
    }

    private static Task<Reply> GetRootsAsync(ConsulClient client) => client.GetAsync("/v1/connect/ca/roots");

    private static string ReadActiveId(JsonElement roots) => roots.Text("ActiveRootID");

    private static CAConfiguration ReadConfiguration(JsonElement root) =>
        RecordInput.CAConfiguration(new JsonFields(root, "api.CAConfig").Lenient());

    private static string? FindObstacle(CAConfiguration configuration)
    {
        const string Command = "with \"consul-fast connect ca set-config\"";
        if (configuration.Provider != CaProviders.BuiltIn)
            return $"The root belongs to the provider {configuration.Provider}. To rotate it, set a new RootPKIPath {Command}.";
        return new CaConfigFields(configuration.Config).Text("PrivateKey", "").Length == 0 ? null
            : $"The root's key is part of the CA configuration. To rotate it, set a new PrivateKey and any RootCert {Command}.";
    }
}
