using System.Text;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>A part of a kubeconfig, and the folder that its paths are relative to.</summary>
internal sealed record KubeconfigSection(DataNode Node, string Folder)
{
    public DataNode this[string key] => Node[key];

    public string? GetPath(string key) => Node[key].Text is { Length: > 0 } path ? Path.Combine(Folder, path) : null;

    /// <summary>Returns the PEM text that <c>KEY-data</c> contains or <c>KEY</c> names, or null if neither is set.</summary>
    public async Task<string?> ReadPemAsync(CloudLookup lookup, string key)
    {
        if (Node[$"{key}-data"].Text is not { Length: > 0 } data)
            return GetPath(key) is { } path ? await lookup.ReadFileAsync(key, path).ConfigureAwait(false) : null;
        return JsonBase64.TryDecode(data.Replace(" ", "", StringComparison.Ordinal), out byte[] pem, out _)
            ? Encoding.UTF8.GetString(pem) : throw new DiscoveryException($"{key}-data is not valid base64");
    }
}

/// <summary>The cluster and the user of the current context in the kubeconfig files.</summary>
internal sealed record Kubeconfig(KubeconfigSection Cluster, KubeconfigSection User)
{
    /// <summary>Returns null if no file is named and the default file does not exist. Missing files in a list are ignored.</summary>
    public static async Task<Kubeconfig?> LoadAsync(CloudLookup lookup)
    {
        string[]? named = lookup.GetSetting("kubeconfig") is { } single
            ? [single] : lookup.GetVariable("KUBECONFIG")?.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        string?[] paths = named ?? new[] { await lookup.GetHomePathAsync(".kube/config").ConfigureAwait(false) };
        List<KubeconfigSection> files = [];
        foreach (string? path in paths)
        {
            if (await lookup.ReadOptionalFileAsync("the file", path).ConfigureAwait(false) is not { } text) continue;
            // JSON is not quite a subset of YAML: it allows tabs as indentation, and surrogate pairs in escapes.
            DataNode root = JsonTree.Parse(Encoding.UTF8.GetBytes(text)) ?? YamlTree.Parse(text);
            files.Add(new KubeconfigSection(root, Path.GetDirectoryName(Path.GetFullPath(path!))!));
        }

        return files.Count > 0 ? SelectContext(files) : named is null ? null : throw new DiscoveryException("no such file");
    }

    /// <summary>The first file that defines a name takes precedence.</summary>
    private static Kubeconfig SelectContext(List<KubeconfigSection> files)
    {
        string current = files.Select(static file => file["current-context"].Text).FirstOrDefault(static name => name.Length > 0)
            ?? throw new DiscoveryException("current-context is not set");
        KubeconfigSection context = Find("context", current);
        return new Kubeconfig(
            Find("cluster", context["cluster"].Text),
            context["user"].IsEmpty ? new KubeconfigSection(new DataNode(""), "") : Find("user", context["user"].Text));

        KubeconfigSection Find(string kind, string name) => files
            .Select(file => file with { Node = file[$"{kind}s"].Find("name", name) })
            .FirstOrDefault(static section => !section.Node.IsEmpty) is { } found
            ? found with { Node = found[kind] } : throw new DiscoveryException($"the current {kind} is not defined");
    }
}
