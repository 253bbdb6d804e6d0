using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Text;
using static Consul.Fast.Daemon.Http.Endpoints.DebugConfigJson;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Sections of <c>DebugConfig</c> that mostly describe features this agent does not implement. They are reported as unused, so that tools
/// that walk the output still find every key.
/// </summary>
internal static class DebugConfigAbsent
{
    public static DebugGroup AutoConfig(AutoConfigSettings settings) => Group(
        ("Authorizer", Group(
            ("AllowReuse", false),
            ("AuthMethod", Group(
                ("ACLAuthMethodEnterpriseFields", Group()),
                ("Config", DebugGroup.Map(settings.Method)),
                ("Description", ""), ("DisplayName", ""), ("EnterpriseMeta", Group()), ("MaxTokenTTL", TimeSpan.Zero),
                ("Name", "Auto Config Authorizer"), ("RaftIndex", Group(("CreateIndex", 0), ("ModifyIndex", 0))), ("TokenLocality", ""),
                ("Type", "jwt"))),
            ("ClaimAssertions", settings.ClaimAssertions), ("Enabled", settings.Authorizes))),
        ("DNSSANs", settings.DnsSans), ("Enabled", settings.Enabled),
        ("IPSANs", settings.IpSans.Select(static address => address.ToString())), ("IntroToken", Hidden),
        ("IntroTokenFile", settings.IntroTokenFile), ("ServerAddresses", settings.ServerAddresses.Select(Secrets.RedactJoinAddress)));

    public static DebugGroup Telemetry(TelemetryConfig telemetry) => new(
    [
        ("AllowedPrefixes", telemetry.AllowedPrefixes),
        ("BlockedPrefixes", telemetry.BlockedPrefixes),
        .. s_circonus.Select(static name => (name, (object?)(name == "CirconusAPIToken" ? Hidden : ""))),
        ("Disable", false),
        ("DisableCompatOneNine", telemetry.DisableCompat19),
        ("DisableHostname", telemetry.DisableHostname),
        ("DogstatsdAddr", telemetry.DogstatsdAddress),
        ("DogstatsdTags", telemetry.DogstatsdTags),
        ("FilterDefault", telemetry.FilterDefault),
        ("MetricsPrefix", telemetry.MetricsPrefix),
        ("PrometheusOpts", Group(
            ("CounterDefinitions", None), ("Expiration", telemetry.PrometheusRetentionTime), ("GaugeDefinitions", None),
            ("Name", telemetry.MetricsPrefix), ("Registerer", null), ("SummaryDefinitions", None))),
        ("StatsdAddr", telemetry.StatsdAddress),
        ("StatsiteAddr", telemetry.StatsiteAddress),
    ]);

    private static readonly string[] s_circonus =
    [
        "CirconusAPIApp", "CirconusAPIToken", "CirconusAPIURL", "CirconusBrokerID", "CirconusBrokerSelectTag", "CirconusCheckDisplayName",
        "CirconusCheckForceMetricActivation", "CirconusCheckID", "CirconusCheckInstanceID", "CirconusCheckSearchTag", "CirconusCheckTags",
        "CirconusSubmissionInterval", "CirconusSubmissionURL",
    ];
}
