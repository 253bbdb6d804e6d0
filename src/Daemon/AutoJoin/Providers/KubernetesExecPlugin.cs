using System.Text;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Runs the credential plugin that <c>exec</c> in a kubeconfig names, such as those of EKS, GKE and AKS.</summary>
internal static class KubernetesExecPlugin
{
    private const string Name = "the kubeconfig's exec plugin";
    private const string Group = "client.authentication.k8s.io";
    private const string Kind = "ExecCredential";

    /// <summary>Returns the <c>status</c> of the plugin's ExecCredential, which is cached until it expires.</summary>
    /// <param name="authority">The cluster's CA certificates as PEM; null if it has none.</param>
    public static Task<DataNode> GetCredentialsAsync(
        CloudLookup lookup, KubeconfigSection user, KubeconfigSection cluster, string? authority)
    {
        DataNode exec = user["exec"];
        (string version, string command) = (exec["apiVersion"].Text, exec["command"].Text);
        if (version is not ($"{Group}/v1" or $"{Group}/v1beta1" or $"{Group}/v1alpha1"))
            throw new DiscoveryException($"{Name} must have apiVersion {Group}/v1, v1beta1 or v1alpha1");
        if (command.Length == 0) throw new DiscoveryException($"{Name} has no command");
        if (exec["interactiveMode"].Text == "Always")
            throw new DiscoveryException($"{Name} has interactiveMode Always, but the agent has no terminal");

        // A bare name is resolved through PATH.
        if (Path.GetFileName(command) != command) command = Path.Combine(user.Folder, command);
        string[] arguments = [.. exec["args"].Items.Select(static argument => argument.Text)];
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (DataNode variable in exec["env"].Items)
        {
            if (variable["name"].IsEmpty) throw new DiscoveryException($"{Name} has an env item without a name");
            variables[variable["name"].Text] = variable["value"].Text;
        }

        string[] secrets = [.. arguments, .. variables.Values];
        variables["KUBERNETES_EXEC_INFO"] = CreateInput(version, exec["provideClusterInfo"].Boolean is true ? cluster : null, authority);
        var program = new CloudProgram(Name, new ProcessLaunch([command, .. arguments]) { Variables = variables }, secrets)
        {
            InstallHint = exec["installHint"].Text,
        };
        return lookup.Credentials.GetAsync(
            $"k8s\n{cluster["server"].Text}\n{command}\n{string.Join('\n', arguments)}\n{string.Join('\n', variables)}",
            async () => ReadStatus(await program.ReadJsonAsync(lookup).ConfigureAwait(false), version),
            static status => CredentialCache.ParseExpiry(status["expirationTimestamp"].Text));
    }

    private static DataNode ReadStatus(DataNode output, string version)
    {
        if (output["kind"].Text != Kind || output["apiVersion"].Text != version)
            throw new DiscoveryException($"{Name} did not return an {Kind} with apiVersion {version}");
        DataNode status = output["status"];
        if (status["clientCertificateData"].IsEmpty != status["clientKeyData"].IsEmpty)
            throw new DiscoveryException($"{Name} returned only one of clientCertificateData and clientKeyData");
        return status["token"].IsEmpty && status["clientKeyData"].IsEmpty
            ? throw new DiscoveryException($"{Name} returned neither a token nor a client certificate") : status;
    }

    /// <param name="cluster">Null unless the plugin requests the cluster's details.</param>
    private static string CreateInput(string version, KubeconfigSection? cluster, string? authority)
    {
        DataNode input = new("") { Kind = DataKind.Map };
        input.Add("apiVersion").Text = version;
        input.Add("kind").Text = Kind;
        DataNode spec = input.Add("spec");
        spec.Kind = DataKind.Map;
        spec.Add("interactive").Assign(new DataNode("") { Kind = DataKind.Plain, Text = "false" });
        if (cluster is not null) Describe(cluster, authority, spec.Add("cluster"));
        return Encoding.UTF8.GetString(JsonBytes.Encode(json => JsonTree.Write(json, input)));
    }

    private static void Describe(KubeconfigSection cluster, string? authority, DataNode description)
    {
        description.Kind = DataKind.Map;
        foreach (string key in (string[])["server", "tls-server-name", "insecure-skip-tls-verify", "proxy-url", "disable-compression"])
        {
            if (!cluster[key].IsEmpty) description.Add(key).Assign(cluster[key]);
        }

        if (authority is not null)
            description.Add("certificate-authority-data").Text = Convert.ToBase64String(Encoding.UTF8.GetBytes(authority));
        if (cluster["extensions"].Find("name", $"{Group}/exec")["extension"] is { IsEmpty: false } config)
            description.Add("config").Assign(config);
    }
}
