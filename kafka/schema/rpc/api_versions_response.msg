response ApiVersionsResponse key=18 valid=0-5 flexible=3+
  ErrorCode int16 0+
  ApiKeys []ApiVersion 0+
    ApiKey int16 0+ key
    MinVersion int16 0+
    MaxVersion int16 0+
  ThrottleTimeMs int32 1+ ignorable
  SupportedFeatures []SupportedFeatureKey 3+ tag=0@3+ ignorable
    Name string 3+ key
    MinVersion int16 3+
    MaxVersion int16 3+
  FinalizedFeaturesEpoch int64 3+ default=-1 tag=1@3+ ignorable
  FinalizedFeatures []FinalizedFeatureKey 3+ tag=2@3+ ignorable
    Name string 3+ key
    MaxVersionLevel int16 3+
    MinVersionLevel int16 3+
  ZkMigrationReady bool 3+ default=false tag=3@3+ ignorable
  # Only Penstock has these tags. See docs/adr/0032-health-reports.md.
  AcceptsHealthReports bool 3+ default=false tag=10000@3+ ignorable
  ShouldDisconnectClients bool 3+ default=false tag=10001@3+ ignorable
  MetadataOffset int64 3+ default=-1 tag=10002@3+ ignorable
  Handovers []Handover 3+ tag=10003@3+ ignorable
    Id int64 3+
    TopicId uuid 3+
    PartitionIndex int32 3+
    LeaderEpoch int32 3+
    SuccessorId int32 3+
  MarksVersion int64 3+ default=-1 tag=10004@3+ ignorable
  LeadsMarkedPartitions bool 3+ default=false tag=10005@3+ ignorable
