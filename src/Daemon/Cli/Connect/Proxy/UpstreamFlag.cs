using System.Globalization;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Parses the <c>-upstream</c> flag: <c>name[.service|.query]:[address:]port</c>.</summary>
internal static class UpstreamFlag
{
    /// <summary>Parses and adds one upstream. If a name is repeated, the last value wins.</summary>
    public static bool Parse(
        string text, SortedDictionary<string, UpstreamPlan> current, out SortedDictionary<string, UpstreamPlan> value, out string error)
    {
        value = current;
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        error = colon < 0 ? $"Upstream value should be name:addr in {GoText.Quote(text)}" : "";
        if (colon < 0) return false;
        string name = text[..colon], host = "", port = text[(colon + 1)..];
        if (port.IndexOf(':', StringComparison.Ordinal) is >= 0 and var second) (host, port) = (port[..second], port[(second + 1)..]);
        string type = "";
        if (name.IndexOf('.', StringComparison.Ordinal) is >= 0 and var dot) (name, type) = (name[..dot], name[(dot + 1)..]);
        if (type is not ("" or "service" or "query"))
        {
            error = $"Upstream type must be blank, 'service', or 'query'. Got: {GoText.Quote(type)}";
            return false;
        }

        if (!ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number))
        {
            error = $"strconv.ParseInt: parsing {GoText.Quote(port)}: invalid syntax";
            return false;
        }

        current[name] = new UpstreamPlan(name, type == "query", Datacenter: "", new ProxyAddress(host, number));
        return true;
    }
}
