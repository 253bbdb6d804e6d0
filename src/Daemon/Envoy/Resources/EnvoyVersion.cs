namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>The minor version of an Envoy 1.x client, which selects the form of some fields.</summary>
internal readonly record struct EnvoyVersion(int Minor)
{
    /// <summary>Assumed for a client that reports no version.</summary>
    public static EnvoyVersion Latest { get; } = new(int.MaxValue);

    public static EnvoyVersion OldestSupported { get; } = new(18);

    /// <summary>The releases that <c>agent/self</c> lists, newest first. Nomad runs the image of the first.</summary>
    public static IReadOnlyList<string> Releases { get; } = ["1.35.12", "1.34.13", "1.33.6", "1.32.12"];

    /// <summary>Whether the client gets the matcher fields that Envoy has since deprecated.</summary>
    public bool NeedsLegacyMatchers => Minor < 24;
}
