using System.Text.Json.Serialization;

namespace Redoubt.Control.Gateway;

/// <summary>A message between an agent and a gateway (<see cref="GatewayLink"/>). An answer has its request's id.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind", IgnoreUnrecognizedTypeDiscriminators = true)]
[JsonDerivedType(typeof(ComputeState), "state")]
[JsonDerivedType(typeof(LoginQuery), "loginQuery")]
[JsonDerivedType(typeof(LoginAnswer), "loginAnswer")]
[JsonDerivedType(typeof(Logins), "logins")]
[JsonDerivedType(typeof(ActivityQuery), "activityQuery")]
[JsonDerivedType(typeof(ActivityAnswer), "activityAnswer")]
[JsonDerivedType(typeof(DrainRequest), "drain")]
[JsonDerivedType(typeof(DrainAnswer), "drained")]
[JsonDerivedType(typeof(WakeRequest), "wake")]
[JsonDerivedType(typeof(ReplicaState), "replica")]
[JsonDerivedType(typeof(FloorQuery), "floorQuery")]
[JsonDerivedType(typeof(FloorAnswer), "floorAnswer")]
[JsonDerivedType(typeof(SignalRequest), "signal")]
[JsonDerivedType(typeof(SignalAnswer), "signalled")]
[JsonDerivedType(typeof(TenantList), "tenants")]
[JsonDerivedType(typeof(TenantListAnswer), "tenantsAnswer")]
public record LinkMessage;
