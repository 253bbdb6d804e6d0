using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Json.Trees;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Finds the running EC2 instances or ECS tasks that have a tag.</summary>
internal sealed class AwsProvider(CloudLookup lookup, string endpoint, AwsSigner signer)
{
    private const int TasksPerRequest = 100;

    private readonly string _tagKey = lookup.Entry["tag_key"];
    private readonly string _tagValue = lookup.Entry["tag_value"];

    public static async Task<List<string>> DiscoverAsync(CloudLookup lookup)
    {
        _ = lookup.GetRequired("tag_key");
        string service = lookup.GetSetting("service") ?? "ec2";
        if (service is not ("ec2" or "ecs")) throw new DiscoveryException("service must be ec2 or ecs");
        await lookup.TrustCaFileAsync("AWS_CA_BUNDLE").ConfigureAwait(false);
        var metadata = new AwsMetadata(lookup);
        string region = lookup.GetSetting("region", "AWS_REGION") ?? await metadata.GetRegionAsync().ConfigureAwait(false);
        if (!IsValidRegion(region)) throw new DiscoveryException("the region is not valid; set region to a name such as us-east-1");
        string endpoint = lookup.GetEndpoint() ?? GetServiceUrl(lookup, service, region);
        AwsKeys keys = await new AwsCredentials(lookup, metadata, region).FindAsync().ConfigureAwait(false);
        var provider = new AwsProvider(lookup, endpoint, new AwsSigner(keys, region, service));
        return await (service == "ecs" ? provider.FindTasksAsync() : provider.FindInstancesAsync()).ConfigureAwait(false);
    }

    /// <summary>Returns whether the name can be part of a host name.</summary>
    public static bool IsValidRegion(string name) => name.Length > 0 && name.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-');

    /// <summary>Returns the service's URL from the environment, or null.</summary>
    public static string? GetServiceOverride(CloudLookup lookup, string service) =>
        lookup.GetOverride($"AWS_ENDPOINT_URL_{service.ToUpperInvariant()}") ?? lookup.GetOverride("AWS_ENDPOINT_URL");

    public static string GetServiceUrl(CloudLookup lookup, string service, string region) =>
        GetServiceOverride(lookup, service)
        ?? $"https://{service}.{region}.amazonaws.com{(region.StartsWith("cn-", StringComparison.Ordinal) ? ".cn" : "")}";

    private Task<List<string>> FindInstancesAsync() => CloudLookup.ReadPagesAsync(
        cursor => lookup.FetchXmlAsync(signer.Sign(
            new CloudRequest("DescribeInstances", $"{endpoint}/").WithForm(
                ("Action", "DescribeInstances"), ("Version", "2016-11-15"),
                ("Filter.1.Name", $"tag:{_tagKey}"), ("Filter.1.Value.1", _tagValue),
                ("Filter.2.Name", "instance-state-name"), ("Filter.2.Value.1", "running"),
                ("MaxResults", "1000"), ("NextToken", cursor)),
            lookup.Now)),
        static page => page["nextToken"].Text,
        page => page["reservationSet"].Items.SelectMany(static reservation => reservation["instancesSet"].Items).SelectMany(GetAddresses));

    private IEnumerable<string> GetAddresses(DataNode instance) => lookup.Entry["addr_type"] switch
    {
        "public_v4" => [instance["ipAddress"].Text],
        "public_v6" => instance["networkInterfaceSet"].Items
            .SelectMany(static nic => nic["ipv6AddressesSet"].Items).Select(static address => address["ipv6Address"].Text),
        _ => [instance["privateIpAddress"].Text],
    };

    private async Task<List<string>> FindTasksAsync()
    {
        List<string> addresses = [];
        List<string> clusters = lookup.GetSetting("ecs_cluster") is { } named
            ? [named] : await ListAsync("ListClusters", "clusterArns", static _ => { }).ConfigureAwait(false);
        foreach (string cluster in clusters)
        {
            List<string> tasks = await ListAsync("ListTasks", "taskArns", json =>
            {
                json.WriteString("cluster", cluster);
                json.WriteString("desiredStatus", "RUNNING");
                if (lookup.GetSetting("ecs_family") is { } family) json.WriteString("family", family);
            }).ConfigureAwait(false);
            foreach (string[] batch in tasks.Chunk(TasksPerRequest))
            {
                DataNode described = await CallEcsAsync("DescribeTasks", json =>
                {
                    json.WriteString("cluster", cluster);
                    WriteList(json, "tasks", batch);
                    WriteList(json, "include", ["TAGS"]);
                }).ConfigureAwait(false);
                addresses.AddRange(described["tasks"].Items.Where(IsWanted).Select(GetTaskAddress));
            }
        }

        return addresses;
    }

    private bool IsWanted(DataNode task) => task["desiredStatus"].Text == "RUNNING"
        && task["tags"].Items.Any(tag => tag["key"].Text == _tagKey && tag["value"].Text == _tagValue);

    private static string GetTaskAddress(DataNode task) => task["attachments"].Items
        .Select(static attachment => attachment["details"].Find("name", "privateIPv4Address")["value"].Text)
        .FirstOrDefault(static address => address.Length > 0, "");

    private Task<List<string>> ListAsync(string operation, string list, Action<Utf8JsonWriter> writeFilter) => CloudLookup.ReadPagesAsync(
        cursor => CallEcsAsync(operation, json =>
        {
            writeFilter(json);
            if (cursor is not null) json.WriteString("nextToken", cursor);
        }),
        static page => page["nextToken"].Text,
        page => page[list].Items.Select(static arn => arn.Text));

    private Task<DataNode> CallEcsAsync(string operation, Action<Utf8JsonWriter> writeMembers) => lookup.FetchJsonAsync(signer.Sign(
        new CloudRequest(operation, $"{endpoint}/")
            .WithHeader("X-Amz-Target", $"AmazonEC2ContainerServiceV20141113.{operation}")
            .WithBody("application/x-amz-json-1.1", JsonBytes.EncodeObject(writeMembers)),
        lookup.Now));

    private static void WriteList(Utf8JsonWriter json, string name, string[] values)
    {
        json.WriteStartArray(name);
        foreach (string value in values) json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
