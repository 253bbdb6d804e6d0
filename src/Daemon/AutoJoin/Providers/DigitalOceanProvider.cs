namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Finds the DigitalOcean droplets that have a tag.</summary>
internal static class DigitalOceanProvider
{
    public static string GetApiUrl(CloudLookup lookup) => lookup.GetEndpoint() ?? "https://api.digitalocean.com";

    public static Task<List<string>> DiscoverAsync(CloudLookup lookup)
    {
        CloudRequest request = new CloudRequest("listing droplets", $"{GetApiUrl(lookup)}/v2/droplets")
            .WithBearer(lookup.GetRequired("api_token"));
        string? region = lookup.GetSetting("region");
        int number = 0;
        // Pages are counted here. Following the link would send the token to any URL in the response.
        return CloudLookup.ReadPagesAsync(
            _ => lookup.FetchJsonAsync(
                request.WithQuery(("tag_name", lookup.Entry["tag_name"]), ("per_page", "200"), ("page", $"{++number}"))),
            static page => page["links"]["pages"]["next"].Text,
            page => from droplet in page["droplets"].Items
                    where region is null || droplet["region"]["slug"].Text == region
                    select droplet["networks"]["v4"].Find("type", "private")["ip_address"].Text);
    }
}
