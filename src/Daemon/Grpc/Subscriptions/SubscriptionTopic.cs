namespace Consul.Fast.Daemon.Grpc.Subscriptions;

/// <summary>The subscription topics, with their wire values. Other values may be received and are rejected.</summary>
internal enum SubscriptionTopic
{
    Unknown = 0,

    /// <summary>The instances of a service.</summary>
    ServiceHealth = 1,

    /// <summary>The Connect-capable instances of a service: proxies, gateways and Connect-native instances.</summary>
    ServiceHealthConnect = 2,
}
