using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>The names of the CA providers, and the checks of a CA configuration that need no provider.</summary>
internal static class CaProviders
{
    public const string BuiltIn = "consul";
    public const string Vault = "vault";

    /// <summary>A provider of Consul that is not supported.</summary>
    public const string AwsPca = "aws-pca";

    /// <summary>Names the supported providers in messages.</summary>
    public const string Supported = $"\"{BuiltIn}\" or \"{Vault}\"";

    public static bool IsSupported(string provider) => provider is BuiltIn or Vault;

    /// <summary>Returns an error message if the provider is not supported, otherwise null.</summary>
    public static string? ValidateName(string provider) =>
        IsSupported(provider) ? null
        : provider == AwsPca ? $"the CA provider \"{AwsPca}\" is not supported; use {Supported}"
        : $"unknown CA provider {GoText.Quote(provider)}";

    /// <summary>Returns why a supported provider would reject its settings, or null.</summary>
    public static string? ValidateSettings(CAConfiguration configuration, bool isPrimary)
    {
        if (configuration.Provider != Vault) return ProviderSettings.Read(configuration.Config).Error;
        RpcResult<VaultSettings> settings = VaultSettings.Read(configuration.Config, needsRoot: isPrimary);
        return settings.Error ?? settings.Value.AuthMethod?.Validate();
    }
}
