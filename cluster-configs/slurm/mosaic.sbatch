#!/bin/bash
# Computes one mosaic with all tasks of a Slurm job. The arguments after OUT are those of arbutus run:
#   sbatch mosaic.sbatch OUT scenes/S2* --index ndvi
# After a time limit, submit the same line again: finished tasks are kept in OUT.together.
#SBATCH --ntasks=4
#SBATCH --cpus-per-task=1
#SBATCH --mem-per-cpu=2G
#SBATCH --time=1:00:00
out=${1%/}; shift
# Slurm 22.05 does not hand --cpus-per-task on to srun. When a task is killed, the others continue.
srun --cpus-per-task="$SLURM_CPUS_PER_TASK" --kill-on-bad-exit=0 --wait=0 \
    arbutus run "$@" --out "$out" --together "$out.together"
