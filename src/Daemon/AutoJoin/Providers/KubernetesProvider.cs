using System.Globalization;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Finds the running and ready Kubernetes pods that match the selectors.</summary>
internal static class KubernetesProvider
{
    private const string PortAnnotation = "consul.hashicorp.com/auto-join-port";

    public static async Task<List<string>> DiscoverAsync(CloudLookup lookup)
    {
        if (!FlagParsers.TryParseBool(lookup.GetSetting("host_network") ?? "false", out bool hostNetwork))
            throw new DiscoveryException("host_network must be true or false");
        using KubernetesAccess access = await KubernetesAccess.LoadAsync(lookup).ConfigureAwait(false);
        CloudRequest request = access.CreateRequest(
            "listing pods", $"/api/v1/namespaces/{Uri.EscapeDataString(lookup.GetSetting("namespace") ?? "default")}/pods");
        return await CloudLookup.ReadPagesAsync(
            cursor => lookup.FetchJsonAsync(request.WithQuery(
                ("labelSelector", lookup.Entry["label_selector"]), ("fieldSelector", lookup.Entry["field_selector"]),
                ("limit", "500"), ("continue", cursor))),
            static page => page["metadata"]["continue"].Text,
            page => page["items"].Items.Where(IsReady).Select(pod => GetAddress(pod, hostNetwork))).ConfigureAwait(false);
    }

    /// <summary>As in Consul, a running pod without a Ready condition counts as ready.</summary>
    private static bool IsReady(DataNode pod) => pod["status"]["phase"].Text == "Running"
        && pod["status"]["conditions"].Find("type", "Ready") is var ready && (ready.IsEmpty || ready["status"].Text == "True");

    /// <summary>Returns an empty string if the pod has no address, or its port annotation names no port.</summary>
    private static string GetAddress(DataNode pod, bool hostNetwork)
    {
        string address = pod["status"][hostNetwork ? "hostIP" : "podIP"].Text;
        string annotation = pod["metadata"]["annotations"][PortAnnotation].Text;
        if (address.Length == 0 || annotation.Length == 0) return address;
        string number = pod["spec"]["containers"].Items
            .Select(container => container["ports"].Find("name", annotation)[hostNetwork ? "hostPort" : "containerPort"].Text)
            .FirstOrDefault(static text => text is not ("" or "0"), annotation);
        return ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? HostPort.WithPort(address, port) : "";
    }
}
