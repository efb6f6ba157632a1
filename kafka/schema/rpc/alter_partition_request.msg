request AlterPartitionRequest key=56 valid=2-3 flexible=0+
  BrokerId int32 0+ entity=brokerId
  BrokerEpoch int64 0+ default=-1
  Topics []TopicData 0+
    TopicId uuid 2+ ignorable
    Partitions []PartitionData 0+
      PartitionIndex int32 0+
      LeaderEpoch int32 0+
      NewIsr []int32 0-2 entity=brokerId
      NewIsrWithEpochs []BrokerState 3+
        BrokerId int32 3+ entity=brokerId
        BrokerEpoch int64 3+ default=-1
      LeaderRecoveryState int8 1+ default=0
      PartitionEpoch int32 0+
  # Only Penstock has this tag. See docs/adr/0037-unclean-recovery.md.
  LogEnds []LogEnd 2+ tag=10000@2+ ignorable
    TopicId uuid 2+
    PartitionIndex int32 2+
    LeaderEpoch int32 2+
    LastRecordEpoch int32 2+ default=-1
    EndOffset int64 2+
    IsMissingRecords bool 2+
    IsUnopened bool 2+
    HighWatermark int64 2+
    LastEpochs []EpochStart 2+
      Epoch int32 2+
      StartOffset int64 2+
